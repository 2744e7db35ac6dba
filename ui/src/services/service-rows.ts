import type { Finding, ServiceChanges } from "@hearth/findings";
import { notability } from "@hearth/findings/ranking";
import { isOpen, isRegression } from "@hearth/findings/verdicts";
import { urgencyOf } from "@hearth/reports/text/events";
import { compareNames, shortServiceName } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { type ProfileType, typeParam, waitingTypeIds } from "@hearth/reports/text/profile-types";

import { linkTo } from "../address/router.ts";
import { type ListedEvent, mostUrgent } from "../changes/listed-events.ts";
import { MIN_CHANGE, type Overview, type ServiceInfo, type ServiceRow } from "./overview.ts";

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
  ["goroutine", "goroutines"],
]);

/**
 * Replaces the rows' events with those of all profile types, once these are known. A service that has
 * one, but lacks the page's profile type, gets a row without numbers.
 */
export function withAllEvents(
  { rows, others }: Overview,
  all: readonly ListedEvent[] | undefined,
): Pick<Overview, "rows" | "others"> {
  if (!all) return { rows, others };
  const byService = Map.groupBy(all, ({ serviceName }) => serviceName);
  const listedOf = ({ serviceName }: ServiceInfo): ListedEvent[] =>
    mostUrgent(byService.get(serviceName) ?? []);
  const added = others.flatMap((info): ServiceRow | [] => {
    const listed = listedOf(info);
    return listed[0] ? { ...NO_CHANGES, ...info, typeId: listed[0].typeId, listed } : [];
  });
  return {
    rows: [...rows.map((row) => ({ ...row, listed: listedOf(row) })), ...added],
    others: others.filter(({ serviceName }) => !byService.has(serviceName)),
  };
}

/** Returns whether any service has enough earlier data to compare with. */
export function canCompare(rows: readonly ServiceChanges[]): boolean {
  return rows.some(({ previousLevel }) => previousLevel !== undefined);
}

/** Returns 1 if a service rose against the median of all services, -1 if it fell, and else 0. */
export function directionOf({ changeAgainstFleet = 0 }: ServiceChanges): number {
  return Math.abs(changeAgainstFleet) < MIN_CHANGE ? 0 : Math.sign(changeAgainstFleet);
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
    isNotable(row) || urgencyOf(row.listed[0]?.event) > 1 ? "notable" : "rest",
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

/** Counts what needs attention now, as in "2 services got slower. 1 service has an anomaly.". */
export function summarizeRegressions(rows: readonly ServiceRow[]): string {
  const [slowerCount, leakCount] = ["slower", "leak"].map(
    (verdict) => rows.filter((row) => regressionsOf(row).some((each) => each.verdict === verdict)).length,
  ) as [number, number];
  const anomalyCount = rows.filter(
    ({ listed: [first] }) =>
      first?.event.isAnomaly && !first.event.isOver && !isRegression(first.event.finding),
  ).length;
  return [
    slowerCount > 0 && `${plural(slowerCount, "service")} got slower.`,
    leakCount > 0 && `${plural(leakCount, "service leaks", "services leak")} memory.`,
    anomalyCount > 0 && `${plural(anomalyCount, "service has", "services have")} an anomaly.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** Groups profile types under a few words, such as "CPU", "memory" and "waiting". */
export function groupTypes(typeIds: readonly string[]): Map<string, string[]> {
  const waiting = waitingTypeIds(typeIds);
  return Map.groupBy([...typeIds.filter((id) => !waiting.includes(id)), ...waiting], (id) => {
    if (waiting.includes(id)) return "waiting";
    const group = id.replace(/:.*/u, "");
    return GROUP_NAMES.get(group) ?? group;
  });
}

/** Returns the findings that make a service slower or leak right now. */
function regressionsOf({ listed }: ServiceRow): Finding[] {
  return listed.flatMap(({ event: { finding, isOver } }) =>
    finding && !isOver && isOpen(finding) ? finding : [],
  );
}

/** Ranks regressions highest, then anomalies, other rises, falls, and changes that are over. */
function rankOf({ listed }: ServiceRow): number {
  const event = listed[0]?.event;
  const direction = !event || event.isOver ? 0 : event.totalChange < 0 ? 1 : 2;
  return 3 * urgencyOf(event) + direction;
}

function movementOf(row: ServiceRow): number {
  const { listed, changeAgainstFleet = 0, previousLevel = 0 } = row;
  const event = listed[0]?.event;
  const [regression] = regressionsOf(row);
  if (regression) return regression.change;
  // Anomalies may have different units.
  if (event?.isAnomaly) return event.after.level / event.before.level;
  if (event) return Math.abs(event.after.level - event.before.level);
  return directionOf(row) === 0 ? 0 : Math.abs(changeAgainstFleet * previousLevel);
}

function sumOf(rows: readonly ServiceRow[], field: "level" | "previousLevel"): number {
  return rows.reduce((sum, row) => sum + (row[field] ?? 0), 0);
}

function moreOrLess(difference: number): string {
  return difference > 0 ? "more" : "less";
}
