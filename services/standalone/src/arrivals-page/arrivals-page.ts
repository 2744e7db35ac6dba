import { ArrivalOutcome, type Arrival, type ListArrivalsResponse } from "@hearth/proto/hearth/v1";
import { escapeHtml } from "../html/escape-html.ts";
import { spanText, timeText } from "../html/fact-text.ts";
import { renderPage } from "../html/page-frame.ts";
import { serviceNameHint } from "../html/service-name-hint.ts";

const NO_TENANT = `<p>This server has several tenants. To see a tenant's arrivals, name it in the request header
<code>X-Scope-OrgID</code>. Agents must send that header too, or their profiles are rejected without being listed.</p>`;

const NOTHING = `<p>Nothing has arrived yet, not even an invalid request. Most agents send every 10 to 60 seconds.</p>
<p>If yours has been running for longer, look for connection errors in its log, and check its server address, including
the port and any path prefix. On a server with several tenants, check its tenant ID too.</p>`;

/** Renders a tenant's arrivals. `list` is undefined if the request does not name a tenant. */
export function renderArrivalsPage(list: ListArrivalsResponse | undefined): string {
  const body = `<p class="facts"><a href="./">Home</a> · This page refreshes every ten seconds, and starts over when the server restarts.</p>
${list ? missingDistributors(list) + content(list) : NO_TENANT}`;
  return renderPage({ title: "Is my agent sending?", body });
}

function missingDistributors(list: ListArrivalsResponse): string {
  return list.missingDistributors
    .map(({ address, problem }) =>
      address ? `distributor ${address} did not respond (${problem})` : problem,
    )
    .map((text) => `<p class="bad">This page is incomplete: ${escapeHtml(text)}.</p>`)
    .join("");
}

function content(list: ListArrivalsResponse): string {
  const { arrivals, services, nowMs } = list;
  if (arrivals.length === 0) return list.missingDistributors.length === 0 ? NOTHING : "";
  const entries = (outcome: ArrivalOutcome): string =>
    arrivals
      .filter((arrival) => arrival.outcome === outcome)
      .map((arrival) => renderArrival(arrival, nowMs))
      .join("\n");
  return [
    summary(list),
    serviceNameHint(services.map(({ serviceName }) => serviceName)),
    section("Rejected", entries(ArrivalOutcome.REJECTED)),
    section("Services", serviceTable(list)),
    section("Dropped without an error", entries(ArrivalOutcome.DROPPED)),
    section("Accepted", entries(ArrivalOutcome.ACCEPTED)),
  ].join("\n");
}

function section(title: string, body: string): string {
  return body && `<section><h2>${title}</h2>${body}</section>`;
}

function summary({ profilesPerMinute, counts }: ListArrivalsResponse): string {
  const parts = counts.map((count) => `${count.profileCount} ${outcomeText(count)}`);
  return `<p><strong>${profiles(profilesPerMinute)}</strong> accepted in the last minute.</p>
<p class="facts">In the last hour: ${parts.join(" · ") || "nothing"}</p>`;
}

function serviceTable({ services, nowMs }: ListArrivalsResponse): string {
  if (services.length === 0) return "";
  const rows = services.map(
    (service) => `<tr><th scope="row">${escapeHtml(service.serviceName)}</th>
<td class="number">${ago(service.timeMs, nowMs)}</td><td>${outcomeText(service)}</td>
<td class="number">${service.acceptedTimeMs === 0n ? "none" : ago(service.acceptedTimeMs, nowMs)}</td></tr>`,
  );
  return `<div class="wide"><table><thead><tr><th>Service</th><th>Last arrival</th><th>Outcome</th><th>Last accepted</th></tr></thead>
<tbody>${rows.join("\n")}</tbody></table></div>`;
}

function renderArrival(arrival: Arrival, nowMs: bigint): string {
  const { serviceName, timeMs, firstTimeMs, format, endpoint, labels } = arrival;
  const span = timeMs - firstTimeMs < 1000n ? "" : ` in ${spanText(Number(timeMs - firstTimeMs))}`;
  const facts = [
    fact("Problem", arrival.problem),
    fact("What to do", arrival.remedy),
    fact("Setting", arrival.setting),
    ...arrival.warnings.map((warning) => fact("Warning", warning)),
    fact("Sender", senderText(arrival)),
    fact("Format", `${format || "unknown"} via ${endpoint}`),
    fact("Labels", labels.map(({ name, value }) => `${name}=${JSON.stringify(value)}`).join(", ")),
    fact("Profile types", arrival.profileTypes.join(", ")),
  ];
  return `<h3>${escapeHtml(serviceName || "Unidentified service")}</h3>
<div class="facts">${ago(timeMs, nowMs)} · ${outcomeText(arrival)} · ${profiles(arrival.profileCount)}${span}</div>
<dl>${facts.join("")}</dl>`;
}

function fact(name: string, text: string): string {
  return text && `<dt>${name}</dt><dd>${escapeHtml(text)}</dd>`;
}

function senderText({ sender }: Arrival): string {
  if (sender === undefined) return "";
  const address = sender.forwardedFor ? `${sender.forwardedFor} via ${sender.address}` : sender.address;
  return sender.userAgent ? `${sender.userAgent} at ${address}` : address;
}

function outcomeText({ outcome, reason }: Pick<Arrival, "outcome" | "reason">): string {
  if (outcome === ArrivalOutcome.ACCEPTED) return '<span class="good">accepted</span>';
  return outcome === ArrivalOutcome.REJECTED
    ? `<span class="bad">${escapeHtml(reason)}</span>`
    : escapeHtml(reason);
}

function ago(timeMs: bigint, nowMs: bigint): string {
  return `<span title="${timeText(Number(timeMs))} UTC">${spanText(Number(nowMs - timeMs))} ago</span>`;
}

function profiles(count: bigint): string {
  return `${count} ${count === 1n ? "profile" : "profiles"}`;
}
