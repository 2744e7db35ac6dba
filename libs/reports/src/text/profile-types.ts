import { isWaiting } from "@hearth/analysis/usage";
import {
  commonHeapId,
  countNoun,
  isGauge as isGaugeType,
  KNOWN_TYPES,
  knownType,
} from "@hearth/labels/known-types";

import { compareNames } from "./names.ts";
import { formatBytes, formatCount, formatNanos, formatNumber, type Format } from "./numbers.ts";

export const CPU_TYPE_ID = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

/**
 * Describes how to show a profile type. A *total* is a sum of sample values, as in a flame graph. A
 * *level* is the height of a chart: the total per second, or for a gauge (snapshots, such as the
 * live heap) the time-weighted mean per instance. See docs/concepts/charts.md#gauges.
 */
export interface ProfileType {
  readonly id: string;
  readonly name: string;
  /** The pprof unit of the sample values, such as `nanoseconds`. */
  readonly unit: string;
  /** Whether each profile is a snapshot, such as the live heap, instead of covering a period. */
  readonly isGauge: boolean;
  readonly isCpu: boolean;
  /** Whether it is wall time, locks or blocking, from which a server leaves out idle threads. */
  readonly isWaiting: boolean;
  /** Formats a total with its unit, such as "1.50 s" or "12 objects". */
  readonly formatTotal: Format;
  /** Formats a level, given in the sample's unit. For CPU, 2e9 becomes "2.00 cores". */
  readonly formatLevel: Format;
  /** Formats a level without `levelUnit`, for axes and table columns, which must state that. */
  readonly formatShortLevel: Format;
  /** "cores" or "threads" for time, a noun such as "objects" for a count, and otherwise empty. */
  readonly levelUnit: string;
}

type LevelFormats = Pick<ProfileType, "formatLevel" | "formatShortLevel" | "levelUnit">;

const TITLES_IN_MENU_ORDER = [...new Set(Object.values(KNOWN_TYPES).flatMap(({ title }) => title ?? []))];

/** Each of these sees more kinds of waits than the next. Java's locks lack read-write locks. */
const WAITING_TITLES = [KNOWN_TYPES.wall, KNOWN_TYPES.block, KNOWN_TYPES.mutex].map(({ title }) => title);

const NANOS_PER_UNIT = new Map([
  ["nanoseconds", 1],
  ["microseconds", 1e3],
  ["milliseconds", 1e6],
  ["seconds", 1e9],
]);

export function profileType(id: string): ProfileType {
  const [group = "", sampleType = "", unit = ""] = id.split(":");
  const name = knownType(id)?.title ?? [...new Set([group, sampleType])].join(" ").replaceAll("_", " ");
  const isGauge = isGaugeType(id);
  const isCpu = name === "CPU";
  const totals = totalFormats(id);
  const nanos = NANOS_PER_UNIT.get(unit);
  const rates = nanos ? timeFormats(nanos, isCpu ? "cores" : "threads") : perSecond(totals);
  const formats = { formatTotal: totals.formatLevel, ...(isGauge ? totals : rates) };
  return { id, name, unit, isGauge, isCpu, isWaiting: isWaiting(id), ...formats };
}

/**
 * Returns the type with which to show the levels of a response. Those of a span or trace are totals,
 * such as seconds instead of cores.
 */
export function typeOfLevels(
  type: ProfileType,
  { levelsAreTotals }: { readonly levelsAreTotals?: boolean | undefined },
): ProfileType {
  return levelsAreTotals ? { ...type, ...totalFormats(type.id) } : type;
}

/** Returns the note that goes with a server's numbers, or "" if the type measures no waiting. */
export function describeIdleThreads(type: ProfileType, includeIdle = false): string {
  return type.isWaiting ? `${includeIdle ? "with" : "without"} idle threads` : "";
}

/** Returns a type's name as it is written within a sentence, such as "live heap" or "CPU". */
export function typeNoun({ name }: ProfileType): string {
  return name.replace(/^[A-Z][a-z]/u, (start) => start.toLowerCase());
}

/** Returns undefined if the pprof unit is no time. */
export function nanosPerUnit(unit: string): number | undefined {
  return NANOS_PER_UNIT.get(unit);
}

/** Removes duplicates, and puts the most commonly used types first. */
export function sortTypeIds(ids: Iterable<string>): string[] {
  return Array.from(new Set(ids), (id) => ({ id, rank: rankOf(id) }))
    .sort((a, b) => a.rank - b.rank || compareNames(a.id, b.id))
    .map(({ id }) => id);
}

/** Returns the types that measure waiting. The first is the one that "Waiting" stands for. */
export function waitingTypeIds(ids: Iterable<string>): string[] {
  const rank = (id: string): number =>
    WAITING_TITLES.indexOf(knownType(id)?.title) + 1 ||
    WAITING_TITLES.length + (NANOS_PER_UNIT.has(id.split(":")[2]!) ? 1 : 2);
  return sortTypeIds(ids)
    .filter(isWaiting)
    .sort((a, b) => rank(a) - rank(b));
}

/**
 * Like {@link sortTypeIds}, but leaves out each live heap that another of the IDs includes, so that
 * no profile belongs to two of them. See `commonHeapId`.
 */
export function disjointTypeIds(ids: Iterable<string>): string[] {
  const all = new Set(ids);
  return sortTypeIds(all).filter((id) => !all.has(commonHeapId(id) ?? ""));
}

/** Returns whether two types measure the same thing. For example, SDKs have several IDs for CPU. */
export function isEquivalentType(a: string, b: string): boolean {
  return profileType(a).name === profileType(b).name && a.split(":")[2] === b.split(":")[2];
}

/**
 * Returns the type to show instead of one that has no profiles, or undefined if there is no need or
 * no substitute. This lets one link work for every SDK.
 *
 * @param wanted - if it is empty, CPU time is preferred, but any type will do.
 * @param available - in order of preference.
 */
export function fallbackType(wanted: string, available: readonly string[]): string | undefined {
  if (available.includes(wanted || CPU_TYPE_ID)) return undefined;
  return available.find((id) => wanted === "" || isEquivalentType(id, wanted));
}

/** Returns the value of `type` in the UI's URLs, which omit the default type. */
export function typeParam(id: string): string {
  return id === CPU_TYPE_ID ? "" : id;
}

/** Returns the formats for values that are not divided by time. */
function totalFormats(id: string): LevelFormats {
  const unit = id.split(":")[2] ?? "";
  const nanos = NANOS_PER_UNIT.get(unit);
  if (nanos || unit === "bytes") {
    const format: Format = nanos ? (value) => formatNanos(value * nanos) : formatBytes;
    return { formatLevel: format, formatShortLevel: format, levelUnit: "" };
  }
  const noun = countNoun(id);
  const formatLevel: Format = (value) => {
    const count = formatCount(value);
    return `${count} ${count === "1" ? noun.replace(/(?<=ss|ch)es$|s$/u, "") : noun}`;
  };
  return { formatLevel, formatShortLevel: formatCount, levelUnit: noun };
}

function perSecond({ formatLevel, formatShortLevel, levelUnit }: LevelFormats): LevelFormats {
  return {
    formatLevel: (level) => `${formatLevel(level)}/s`,
    formatShortLevel: (level) => `${formatShortLevel(level)}/s`,
    levelUnit,
  };
}

/** Time per second is the number of cores that are busy, or of threads that run or wait. */
function timeFormats(nanos: number, levelUnit: string): LevelFormats {
  const formatShortLevel: Format = (level) => formatNumber((level * nanos) / 1e9);
  return { formatLevel: (level) => `${formatShortLevel(level)} ${levelUnit}`, formatShortLevel, levelUnit };
}

function rankOf(id: string): number {
  if (id.startsWith("process_cpu:cpu:")) return -1;
  // Without a clock, perf's cycles stand for CPU time, unlike events such as cache misses.
  if (/^perf_(?:cpu_)?cycles:/u.test(id)) return -0.5;
  const title = knownType(id)?.title;
  return title === undefined ? TITLES_IN_MENU_ORDER.length : TITLES_IN_MENU_ORDER.indexOf(title);
}
