import { isClassicLabelName, parseSelector } from "@hearth/labels";
import type { ComparedSelection, Finding, ServiceFinding } from "@hearth/proto/hearth/v1";
import { DEFAULT_TENANT } from "@hearth/tenancy";

import { extraLabels, urlBelow, type AlertSettings } from "../config.ts";

/** An alert as Alertmanager's API takes it, except for `endsAt`, which is set when it is sent. */
export interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly generatorURL: string;
}

export const ALERT_NAMES = { slower: "SlowerRelease", leak: "MemoryLeak" } as const;

type Settings = Pick<AlertSettings, "externalUrl" | "labels">;

/**
 * Returns the alert for a finding. A service that became slower without a release gets none,
 * because there is nothing to roll back, and a change in its requests is the likelier cause.
 */
export function alertFor(tenant: string, found: ServiceFinding, settings: Settings): Alert | undefined {
  const { serviceName, profileTypeId, release, finding, timeMs } = found;
  if (finding?.verdict !== "leak" && !(finding?.verdict === "slower" && release)) return undefined;
  const [cause] = finding.causes;
  const hasInterval = finding.changeLow < finding.changeHigh;
  return {
    labels: withoutEmpty({
      ...extraLabels(settings),
      alertname: ALERT_NAMES[finding.verdict === "leak" ? "leak" : "slower"],
      tenant,
      service_name: serviceName,
      profile_type: profileTypeId,
      version: release?.version,
    }),
    annotations: withoutEmpty({
      summary: `${serviceName}: ${finding.summary}`,
      change: percent(finding.change),
      interval: hasInterval ? `${percent(finding.changeLow)} to ${percent(finding.changeHigh)}` : "",
      previous_version: release?.previousVersion,
      function: cause?.functionName,
      callee: cause?.callee,
      // The Java SDK reports lines, but no files.
      location: cause?.file && (cause.line > 0 ? `${cause.file}:${cause.line}` : cause.file),
      line: cause?.line ? String(cause.line) : "",
    }),
    startsAt: new Date(timeMs).toISOString(),
    generatorURL: compareLink(tenant, found, finding, settings),
  };
}

/** Every link of this cluster starts with this URL. */
export function comparePage({ externalUrl }: Settings): string {
  return urlBelow(externalUrl, "compare?").href;
}

/** The parameters are those of the UI; see docs/ui.md. */
function compareLink(
  tenant: string,
  { serviceName, profileTypeId }: ServiceFinding,
  { a, b }: Finding,
  settings: Settings,
): string {
  const params = withoutEmpty({
    tenant: tenant === DEFAULT_TENANT ? "" : tenant,
    service: serviceName,
    type: profileTypeId,
    ...(a && sideParams("a", a)),
    ...(b && sideParams("b", b)),
    // The page's own range decides which versions and labels it offers.
    ...(a && b && { from: String(a.start < b.start ? a.start : b.start) }),
    ...(a && b && { to: String(a.end > b.end ? a.end : b.end) }),
  });
  return comparePage(settings) + new URLSearchParams(params).toString();
}

function sideParams(
  side: "a" | "b",
  { labelSelector, start, end }: ComparedSelection,
): Record<string, string> {
  const filters = parseSelector(labelSelector)
    .filter(({ name }) => name !== "service_name")
    .map(
      ({ name, operator, value }) =>
        (isClassicLabelName(name) ? name : JSON.stringify(name)) + operator + JSON.stringify(value),
    );
  return { [side]: filters.join(","), [`${side}from`]: String(start), [`${side}to`]: String(end) };
}

function percent(fraction: number): string {
  const rounded = Math.round(100 * fraction);
  return `${rounded > 0 ? "+" : ""}${rounded}%`;
}

function withoutEmpty(record: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(record).flatMap(([name, value]) => (value ? [[name, value]] : [])),
  );
}
