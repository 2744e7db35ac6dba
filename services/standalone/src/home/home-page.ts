import { escapeHtml } from "../html/escape-html.ts";
import { BASE_STYLE } from "../html/base-style.ts";
import { serviceNameHint } from "../html/service-name-hint.ts";
import { serviceLink } from "../service-page/service-page.ts";
import { OPERATOR_LINKS } from "./operator-links.ts";
import { renderProfileTypes } from "./profile-type-list.ts";

export interface HomeModel {
  readonly version: string;
  readonly ready: boolean;
  /** The reason why the server is not ready, or undefined if it is ready. */
  readonly reason: string | undefined;
  /** Server address as the browser sees it, such as `http://localhost:4040`. */
  readonly address: string;
  readonly multitenancyEnabled: boolean;
  /**
   * The admin server's port, or undefined if the operator pages are available on the public port.
   */
  readonly adminPort: number | undefined;
  readonly nowMs: number;
  /** Tenants named in the request. */
  readonly tenants: readonly HomeTenant[];
}

export interface HomeTenant {
  readonly name: string;
  readonly sizeBytes: number;
  readonly blockCount: number;
  /**
   * The time of the tenant's most recent push in Unix milliseconds, or 0 if the tenant has never
   * pushed.
   */
  readonly lastPushMs: number;
  /** The time range that the `services` list covers, in Unix milliseconds. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The tenant's services, in the order in which they are displayed. */
  readonly services: readonly HomeService[];
}

export interface HomeService {
  readonly name: string;
  readonly profileTypes: readonly string[];
}

/** Maximum number of services listed per tenant. */
const MAX_SERVICES = 500;

/**
 * Renders the home page, which shows whether the server is ready, what profiles it has received,
 * and how to send and view profiles.
 */
export function renderHomePage(model: HomeModel): string {
  const { version, address, ready, reason } = model;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="10">
<link rel="icon" href="data:,">
<title>Hearth</title>
<style>${BASE_STYLE}</style>
</head>
<body>
<header><h1>Hearth</h1><span class="state ${ready ? "good" : "bad"}">${ready ? "ready" : "not ready"}</span><span class="version">${escapeHtml(version)}</span></header>
${ready ? "" : `<p class="bad">${escapeHtml(reason ?? "")}</p>`}
<main>
<section><h2>Received profiles</h2>${received(model)}${hint(model)}</section>
<section><h2>Send a profile</h2>${sending(address, model.multitenancyEnabled)}</section>
<section><h2>View profiles</h2>${viewing(address, model.multitenancyEnabled)}
${operatorPages(model.adminPort)}</section>
</main>
</body>
</html>
`;
}

function received(model: HomeModel): string {
  const { ready, tenants, multitenancyEnabled } = model;
  if (!ready) return "<p>Unknown until the server is ready. This page refreshes every ten seconds.</p>";
  if (multitenancyEnabled && tenants.length === 0) {
    return "<p>This server has several tenants. To see a tenant's profiles here, name it in the request header <code>X-Scope-OrgID</code>.</p>";
  }
  return tenants.map((tenant) => renderTenant(tenant, model)).join("");
}

/** Helps with the two usual problems of a new setup: no profiles, or profiles without a name. */
function hint({ tenants }: HomeModel): string {
  if (tenants.every(({ lastPushMs }) => lastPushMs === 0))
    return '<p><a href="arrivals">Is my agent sending?</a> See what has arrived, and why anything was rejected.</p>';
  return serviceNameHint(tenants.flatMap(({ services }) => services.map(({ name }) => name)));
}

function renderTenant(tenant: HomeTenant, { multitenancyEnabled, nowMs }: HomeModel): string {
  const title = multitenancyEnabled ? `<h3>Tenant ${escapeHtml(tenant.name)}</h3>` : "";
  if (tenant.lastPushMs === 0) return `${title}<p>Nothing yet. This page refreshes every ten seconds.</p>`;
  const facts = [
    `Last push ${ago(nowMs - tenant.lastPushMs)}`,
    `${formatBytes(tenant.sizeBytes)} in ${count(tenant.blockCount, "block")}`,
    count(tenant.services.length, "service"),
  ];
  return `${title}<p class="facts">${facts.join(" · ")}</p>${renderServices(tenant)}`;
}

function renderServices(tenant: HomeTenant): string {
  const rows = tenant.services
    .slice(0, MAX_SERVICES)
    .map(
      ({ name, profileTypes }) =>
        `<tr><th scope="row">${serviceLink(name)}</th><td>${renderProfileTypes(name, profileTypes, tenant)}</td></tr>`,
    );
  const hidden = tenant.services.length - rows.length;
  return `<table><thead><tr><th>Service</th><th>Profile types</th></tr></thead><tbody>${rows.join("")}</tbody></table>
${hidden > 0 ? `<p class="facts">… and ${hidden} more.</p>` : ""}`;
}

function sending(address: string, multitenancyEnabled: boolean): string {
  const tenant = multitenancyEnabled ? " -H 'X-Scope-OrgID: my-tenant'" : "";
  return `<p>Point a Pyroscope SDK, Grafana Alloy or an OpenTelemetry Collector at <code>${escapeHtml(address)}</code>, or send a pprof profile taken within the last hour:</p>
<pre>curl${tenant} --data-binary @cpu.pb.gz \\
  '${escapeHtml(address)}/ingest?name=my-service&amp;format=pprof'</pre>`;
}

function viewing(address: string, multitenancyEnabled: boolean): string {
  const tenant = multitenancyEnabled ? " --tenant-id my-tenant" : "";
  return `<p>In Grafana, add a data source of the type <em>Grafana Pyroscope</em> with the address <code>${escapeHtml(address)}</code>. On the command line:</p>
<pre>profilecli query profile --url ${escapeHtml(address)}${tenant} --query '{service_name="my-service"}'</pre>`;
}

function operatorPages(adminPort: number | undefined): string {
  return adminPort === undefined
    ? `<p>Operator pages: ${OPERATOR_LINKS}.</p>`
    : `<p>The operator pages are on port ${adminPort}.</p>`;
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

function ago(elapsedMs: number): string {
  const seconds = Math.max(0, Math.round(elapsedMs / 1000));
  if (seconds < 90) return `${seconds} s ago`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min ago`;
  if (seconds < 129_600) return `${Math.round(seconds / 3600)} h ago`;
  return `${Math.round(seconds / 86_400)} days ago`;
}

function formatBytes(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
}
