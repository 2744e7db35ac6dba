import { describeAmount } from "@hearth/findings/amounts";
import { GOROUTINES, HEAP, isWaiting, kindOf } from "@hearth/findings/checked-types";
import { evaluationOf, meaningOf, VERDICTS } from "@hearth/findings/verdicts";
import type { ComparedSelection, Finding, ServiceFinding } from "@hearth/proto/hearth/v1";
import { DEFAULT_TENANT } from "@hearth/tenancy";
import { splitSelector } from "@hearth/reports/text/filters";
import { describeAcceptance } from "@hearth/reports/text/verdicts";

import { extraLabels, urlBelow, type AlertSettings } from "../config.ts";
import { inertLabel, inertName, inertSentence } from "./inert-text.ts";

/** An alert as Alertmanager's API takes it, except for `endsAt`, which is set when it is sent. */
export interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly generatorURL: string;
}

const GOROUTINE_LEAK = "GoroutineLeak";
const SLOW_DRIFT = "SlowDrift";

export const ALERT_NAMES = [
  ...Object.values(VERDICTS).flatMap(({ alert }) => alert?.name ?? []),
  GOROUTINE_LEAK,
  SLOW_DRIFT,
];

export interface Settings extends Pick<AlertSettings, "externalUrl" | "labels" | "includeWaiting"> {
  readonly multitenancyEnabled?: boolean;
}

/** Returns the alert for a finding (the verdict on a release or a change), if it calls for one. */
export function alertFor(tenant: string, found: ServiceFinding, settings: Settings): Alert | undefined {
  const { serviceName, profileTypeId, release, finding, timeMs } = found;
  const alert = ruleFor(found, settings);
  if (!finding || !alert || (alert.needsRelease && !release)) return undefined;
  const [cause] = finding.causes;
  const hasInterval = finding.changeLow < finding.changeHigh;
  return {
    labels: withoutEmpty({
      ...extraLabels(settings),
      alertname: alert.name,
      tenant,
      service_name: inertLabel(serviceName),
      profile_type: inertLabel(profileTypeId),
      version: inertLabel(release?.version ?? ""),
      // As a label, the library lets Alertmanager group the alerts that its upgrade causes in many
      // services.
      library: inertLabel(cause?.library?.name ?? ""),
    }),
    annotations: withoutEmpty({
      summary: summaryOf(serviceName, finding),
      description: finding.explanation?.amount && describeAmount(finding.explanation.amount),
      change: percent(finding.change),
      interval: hasInterval ? `${percent(finding.changeLow)} to ${percent(finding.changeHigh)}` : "",
      previous_version: inertName(release?.previousVersion ?? finding.drift?.sinceVersion ?? ""),
      function: inertName(cause?.functionName ?? ""),
      callee: inertName(cause?.callee ?? ""),
      // The Java SDK reports lines, but no files.
      location: cause?.file && inertName(cause.line > 0 ? `${cause.file}:${cause.line}` : cause.file),
      line: cause?.line ? String(cause.line) : "",

      commits_url: finding.commitsUrl,
    }),
    startsAt: new Date(timeMs).toISOString(),
    generatorURL: compareLink(tenant, found, finding, settings),
  };
}

function summaryOf(serviceName: string, finding: Finding): string {
  const acceptance = finding.acceptance && {
    acceptedBy: inertName(finding.acceptance.acceptedBy),
    note: inertName(finding.acceptance.note),
  };
  return `${inertName(serviceName)}: ${inertSentence(evaluationOf(finding))} ${describeAcceptance({ acceptance })}`.trimEnd();
}

function ruleFor({ profileTypeId, finding }: ServiceFinding, { includeWaiting }: Settings) {
  const { alert } = meaningOf(finding);
  if (isWaiting(profileTypeId) && !includeWaiting) return null;
  // Drift is cost that builds up over several releases. Its alert has no version label, so that it
  // does not fire anew with every further release.
  if (alert && finding?.drift) return { name: SLOW_DRIFT, needsRelease: false };
  if (!alert || kindOf(profileTypeId) !== GOROUTINES) return alert;
  // Goroutines also multiply while the load rises, so a release or the heap must confirm the leak.
  const isInHeap = finding?.otherProfileTypeIds.some((id) => kindOf(id) === HEAP);
  return { name: GOROUTINE_LEAK, needsRelease: !isInHeap };
}

/** Returns the URL of the UI's Compare view, with which the link of each of our alerts starts. */
export function comparePage({ externalUrl }: Settings): string {
  return urlBelow(externalUrl, "compare?").href;
}

/** The parameters are those of the UI; see docs/reference/ui-controls.md. */
function compareLink(
  tenant: string,
  { serviceName, profileTypeId }: ServiceFinding,
  { a, b }: Finding,
  settings: Settings,
): string {
  const params = withoutEmpty({
    tenant: tenant === DEFAULT_TENANT && !settings.multitenancyEnabled ? "" : tenant,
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
  const { filters } = splitSelector(labelSelector);
  return { [side]: filters, [`${side}from`]: String(start), [`${side}to`]: String(end) };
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
