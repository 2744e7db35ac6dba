import { plural } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";
import { MIN_CHANGE, type Overview, type ServiceRow } from "./overview.ts";
import { regressionsOf } from "./service-rows.ts";

const GROUP_NAMES = new Map([
  ["process_cpu", "CPU"],
  ["mutex", "locks"],
  ["block", "blocking"],
  ["goroutine", "goroutines"],
  ["wall", "wall time"],
]);

/** Returns the page's title, such as "11 services use 26.1 cores". */
export function summarizeLevel({ rows }: Overview, type: ProfileType): string {
  const count = rows.filter(({ typeIds, typeId }) => typeIds.includes(typeId)).length;
  const services = plural(count, "service");
  // Each gauge is a mean per instance, so the sum over services would mean nothing.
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

function sumOf(rows: readonly ServiceRow[], field: "level" | "previousLevel"): number {
  return rows.reduce((sum, row) => sum + (row[field] ?? 0), 0);
}

function moreOrLess(difference: number): string {
  return difference > 0 ? "more" : "less";
}
