import type { Finding, Outlier, ServiceChanges } from "@hearth/findings";
import { notability } from "@hearth/findings/ranking";
import { isOpen } from "@hearth/findings/verdicts";
import { compareNames, shortServiceName } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { typeParam, type ProfileType } from "@hearth/reports/text/profile-types";

import { linkTo } from "../address/router.ts";
import { withoutReportedEvents, type OtherFinding } from "../changes/other-findings.ts";
import { MIN_CHANGE, type Overview, type ServiceInfo, type ServiceRow } from "./overview.ts";

/** A change of this fraction, relative to the median of all services, gets the strongest color. */
const FULL_COLOR_CHANGE = 0.35;

const NO_CHANGES: Omit<ServiceChanges, "serviceName"> = {
  level: 0,
  activeMs: 0,
  events: [],
  releases: [],
  points: [],
  previousPoints: [],
  intervalMs: 0,
  hasRecurringSpikes: false,
  versionLabel: "",
  profileTypeId: "",
};

const GROUP_NAMES = new Map([
  ["process_cpu", "CPU"],
  ["mutex", "locks"],
  ["block", "blocking"],
  ["goroutine", "goroutines"],
  ["wall", "wall time"],
]);

/**
 * Adds outliers (instances unlike their peers) and findings (here, regressions in other profile
 * types) to their services' rows. A service with one of them that lacks the page's profile type
 * gets a row without numbers.
 */
export function withFindings(
  { rows, others }: Overview,
  all: readonly OtherFinding[],
  allOutliers: readonly Outlier[] = [],
): Pick<Overview, "rows" | "others"> {
  const byService = Map.groupBy(all, ({ serviceName }) => serviceName);
  const outliersOf = Map.groupBy(allOutliers, ({ serviceName }) => serviceName);
  const added = others.flatMap((info): ServiceRow | [] => {
    const findings = byService.get(info.serviceName) ?? [];
    const outliers = outliersOf.get(info.serviceName) ?? [];
    const typeId = findings[0]?.typeId ?? outliers[0]?.profileTypeId;
    return typeId ? { ...NO_CHANGES, ...info, typeId, findings, outliers } : [];
  });
  const completed = rows.map((row) => {
    const findings = byService.get(row.serviceName) ?? [];
    // A finding of the row's own type stays among its events (changes in usage), which decide the
    // row's numbers and rank.
    const own = findings.filter(({ typeId }) => typeId === row.typeId);
    return {
      ...row,
      outliers: outliersOf.get(row.serviceName) ?? [],
      findings: findings.filter((each) => !own.includes(each)),
      events: [...own.map(({ event }) => event), ...withoutReportedEvents(row.events, row.typeId, findings)],
    };
  });
  return {
    rows: [...completed, ...added],
    others: others.filter(({ serviceName }) => !byService.has(serviceName) && !outliersOf.has(serviceName)),
  };
}

/** Returns whether any service has enough earlier data to compare with. */
export function canCompare(rows: readonly ServiceChanges[]): boolean {
  return rows.some(({ previousLevel }) => previousLevel !== undefined);
}

/** Rates a service's change relative to the median of all services, from −1 (fell) to 1 (rose). */
export function heatOf({ changeAgainstFleet = 0 }: ServiceChanges): number {
  if (Math.abs(changeAgainstFleet) < MIN_CHANGE) return 0;
  return Math.max(-1, Math.min(1, changeAgainstFleet / FULL_COLOR_CHANGE));
}

/** Sorts by `name`, by use (`level`), or otherwise by the size of the change and then by use. */
export function sortRows(rows: readonly ServiceRow[], order: string): ServiceRow[] {
  const byName = rows.toSorted((a, b) =>
    compareNames(shortServiceName(a.serviceName), shortServiceName(b.serviceName)),
  );
  if (order === "name") return byName;
  const byUse = byName.sort((a, b) => b.level - a.level);
  if (order === "level") return byUse;
  const isNotable = notability(rows);
  const { notable = [], rest = [] } = Object.groupBy(byUse, (row) =>
    isNotable(row) || regressionsOf(row).length > 0 || row.outliers?.length ? "notable" : "rest",
  );
  return [...notable.sort((a, b) => rankOf(b) - rankOf(a) || movementOf(b) - movementOf(a)), ...rest];
}

export function matchesSearch({ serviceName, description }: ServiceInfo, search: string): boolean {
  return `${serviceName} ${description}`.toLowerCase().includes(search.trim().toLowerCase());
}

export function serviceLink(service: ServiceInfo | ServiceRow): string {
  const typeId = "typeId" in service ? service.typeId : service.typeIds[0];
  return linkTo("service", { service: service.serviceName, type: typeId && typeParam(typeId) });
}

/** Returns the page's title, such as "11 services use 26.1 cores". */
export function summarizeLevel({ rows }: Overview, type: ProfileType): string {
  const count = rows.filter(({ typeIds, typeId }) => typeIds.includes(typeId)).length;
  const services = plural(count, "service");
  // A gauge's level is a mean per instance, so its sum over services is not their total. See
  // docs/concepts/charts.md#gauges.
  if (type.isGauge) return `${type.name} per instance in ${services}`;
  const total = type.formatLevel(sumOf(rows, "level"));
  if (type.levelUnit === "cores") return `${services} ${count === 1 ? "uses" : "use"} ${total}`;
  return `${type.name}: ${total} in ${services}`;
}

/**
 * Returns a sentence that compares the services' usage with the previous period. Services without
 * earlier data are left out, and the text is empty if none remains.
 *
 * @param period - the length of the period as text, such as "3 h".
 */
export function summarizeChange({ rows, fleetChange }: Overview, type: ProfileType, period: string): string {
  const comparable = rows.filter(({ previousLevel }) => previousLevel !== undefined);
  if (comparable.length === 0) return "";
  const previous = sumOf(comparable, "previousLevel");
  const difference = comparable.reduce((sum, row) => sum + row.previousLevel! * (row.periodChange ?? 0), 0);
  const amount =
    Math.abs(difference) <= previous * 0.01
      ? "About the same as"
      : `${type.formatLevel(Math.abs(difference))} ${moreOrLess(difference)} than`;
  const newCount = rows.length - comparable.length;
  const caveat = newCount > 0 ? `, not counting ${plural(newCount, "service")} without earlier data` : "";
  const sentence = type.isGauge
    ? `Compared with the previous ${period}`
    : `${amount} in the previous ${period}${caveat}`;
  if (Math.abs(fleetChange) < MIN_CHANGE) return sentence;
  const trend = `${Math.round(Math.abs(fleetChange) * 100)}% ${moreOrLess(fleetChange)}`;
  return `${sentence}. Most services use ${trend}; colors show which ones differ from that trend.`;
}

/** Counts the current regressions, as in "2 services got slower. 1 service leaks memory.". */
export function summarizeRegressions(rows: readonly ServiceRow[]): string {
  const [slowerCount, leakCount] = ["slower", "leak"].map(
    (verdict) => rows.filter((row) => regressionsOf(row).some((each) => each.verdict === verdict)).length,
  ) as [number, number];
  return [
    slowerCount > 0 && `${plural(slowerCount, "service")} got slower.`,
    leakCount > 0 && `${plural(leakCount, "service leaks", "services leak")} memory.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** Groups profile types under a few words, such as "CPU", "memory" and "locks". */
export function groupTypes(typeIds: readonly string[]): Map<string, string[]> {
  return Map.groupBy(typeIds, (id) => {
    const group = id.replace(/:.*/u, "");
    return GROUP_NAMES.get(group) ?? group;
  });
}

/** Returns the findings that make a service slower or leak right now. */
function regressionsOf({ events: [event], findings = [] }: ServiceRow): Finding[] {
  return [event, ...findings.map((each) => each.event)].flatMap((each) =>
    each?.finding && !each.isOver && isOpen(each.finding) ? each.finding : [],
  );
}

/** Ranks regressions highest, then outliers, other rises, falls, and events that are over. */
function rankOf(row: ServiceRow): number {
  const [event] = row.events;
  if (regressionsOf(row).length > 0) return 5;
  if (row.outliers?.length) return 4;
  if (!event) return 0;
  if (event.isOver) return 1;
  return event.totalChange > 0 ? 3 : 2;
}

function movementOf(row: ServiceRow): number {
  const {
    events: [event],
    changeAgainstFleet = 0,
    previousLevel = 0,
  } = row;
  const [regression] = regressionsOf(row);
  if (regression) return regression.change;
  if (event) return Math.abs(event.after.level - event.before.level);
  return heatOf(row) === 0 ? 0 : Math.abs(changeAgainstFleet * previousLevel);
}

function sumOf(rows: readonly ServiceRow[], field: "level" | "previousLevel"): number {
  return rows.reduce((sum, row) => sum + (row[field] ?? 0), 0);
}

function moreOrLess(difference: number): string {
  return difference > 0 ? "more" : "less";
}
