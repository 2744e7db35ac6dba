import { identifyingLabels } from "@hearth/labels/identity";
import { DEFAULT_INTERVAL_MS, latestInterval } from "@hearth/profile/cadence";

import { hashOf } from "../aggregates/aggregate-layout.ts";

/** A time range divided into equal steps. Step `i` starts at `startMs + i * stepMs`. */
export interface TimeGrid {
  readonly startMs: number;
  readonly stepMs: number;
  readonly stepCount: number;
}

/**
 * The sum of some profiles' totals, their number, and the times of the first and last of them. In a
 * weighted query, each profile counts with a weight for its time within the range, and `firstMs` is
 * never before the range.
 */
export interface Tally {
  total: number;
  profileCount: number;
  firstMs: number;
  lastMs: number;
}

export interface LabelTally extends Tally {
  readonly name: string;
  readonly value: string;
  /**
   * Sample labels can give one profile several values of a label. Subtract this number from
   * `profileCount` before summing over a label's values. The sum is then the number of profiles in
   * which every sample has the label.
   */
  sharedCount: number;
}

/** The totals of a group of series over time. */
export interface Usage extends Readonly<Tally> {
  /** The usual time between two profiles of one process, or between two downsampled sums. */
  readonly intervalMs: number;
  /** The end of the profiled time. */
  readonly endMs: number;
  /** The number of profiles, whatever their weights. */
  readonly wholeCount: number;
  /** The value in each step of the grid. */
  readonly sums: readonly number[];
  /** The number of profiles in each step. A profile can be divided among several steps. */
  readonly counts: readonly number[];
}

export interface LabeledUsage extends Usage {
  readonly labels: Readonly<Record<string, string>>;
}

/** The profiles of one series, or of all series that sample labels made of it, in any order. */
export interface SeriesProfiles {
  readonly timesMs: readonly number[];
  readonly totals: readonly number[];
  /** How many profiles each entry stands for. By default, each stands for one. */
  readonly profileCounts?: readonly number[];
  /** The time of each entry's first profile. By default, it is its timestamp. */
  readonly firstsMs?: readonly number[];
  /** The time in which each entry counts. By default, it begins at its timestamp. */
  readonly startsMs?: readonly number[];
  readonly endsMs?: readonly number[];
  /**
   * For an entry that is a downsampled sum of profiles, the `intervalMs` to report, since its times
   * don't reveal one. Otherwise, 0.
   */
  readonly sumIntervalsMs?: readonly number[];
  /** The factor for each entry's number of profiles. Its total has been multiplied already. */
  readonly weights?: readonly number[] | undefined;
}

export interface Coverage {
  readonly profileCount: number;
  /** How long profiles were being recorded, excluding gaps. */
  readonly coveredMs: number;
}

export function emptyTally(): Tally {
  return { total: 0, profileCount: 0, firstMs: Infinity, lastMs: -Infinity };
}

/** Adds `part` to `sum` in place, and returns `sum`. */
export function addTally(sum: Tally, part: Readonly<Tally>): Tally {
  sum.total += part.total;
  sum.profileCount += part.profileCount;
  sum.firstMs = Math.min(sum.firstMs, part.firstMs);
  sum.lastMs = Math.max(sum.lastMs, part.lastMs);
  return sum;
}

export function tallyOf(series: SeriesProfiles): Tally {
  const { timesMs, totals, firstsMs = timesMs } = series;
  return {
    total: totals.reduce((sum, total) => sum + total, 0),
    profileCount: totals.reduce((sum, _, i) => sum + weightedCount(series, i), 0),
    firstMs: firstsMs.reduce((first, timeMs) => Math.min(first, timeMs), Infinity),
    lastMs: timesMs.reduce((last, timeMs) => Math.max(last, timeMs), -Infinity),
  };
}

/**
 * Sums profiles on a grid. Verdicts on releases are about the profiled time, which includes the
 * usual pause between two recordings. So unless profiles are weighted, each also fills that pause.
 * Otherwise, recording 10 seconds of every 5 minutes would look like a row of spikes.
 *
 * @param effectiveDurationMs - the longest time that one profile stands for, or 0. It serves as the
 *   interval if no series has two profiles.
 */
export function measureUsage(
  series: readonly SeriesProfiles[],
  grid: TimeGrid,
  effectiveDurationMs = 0,
): Usage {
  const intervalMs = usualInterval(series) ?? (effectiveDurationMs || DEFAULT_INTERVAL_MS);
  const steps = { grid, sums: zeros(grid), counts: zeros(grid) };
  const gridEndMs = Math.round(grid.startMs + grid.stepCount * grid.stepMs);
  let [endMs, wholeCount] = [-Infinity, 0];
  for (const one of series) {
    const { timesMs, totals, profileCounts, startsMs = timesMs, endsMs, sumIntervalsMs, weights } = one;
    for (let i = 0; i < timesMs.length; i++) {
      const startMs = startsMs[i]!;
      const untilMs = endsMs?.[i] ?? startMs + (effectiveDurationMs || 1);
      const pauseMs = sumIntervalsMs?.[i] ? 0 : Math.max(0, intervalMs - (effectiveDurationMs || 1));
      const widthMs = Math.max(untilMs - startMs, weights || sumIntervalsMs?.[i] ? 0 : intervalMs);
      spreadOverSteps(steps, { startMs, widthMs, total: totals[i]!, count: weightedCount(one, i) });
      endMs = Math.max(endMs, untilMs === gridEndMs ? untilMs : untilMs + pauseMs);
      wholeCount += profileCounts?.[i] ?? 1;
    }
  }
  const { sums, counts } = steps;
  return {
    ...series.map(tallyOf).reduce(addTally, emptyTally()),
    intervalMs,
    endMs,
    wholeCount,
    sums,
    counts,
  };
}

/** Divides a total and a number of profiles among the steps of the time that they stand for. */
export function spreadOverSteps(
  { grid, sums, counts }: { readonly grid: TimeGrid; sums: number[]; counts: number[] },
  { startMs, widthMs, total, count }: Record<"startMs" | "widthMs" | "total" | "count", number>,
): void {
  const width = (widthMs || 1) / grid.stepMs;
  const start = (startMs - grid.startMs) / grid.stepMs;
  const end = Math.min(start + width, grid.stepCount);
  for (let step = Math.max(0, Math.floor(start)); step < end; step++) {
    const part = (Math.min(end, step + 1) - Math.max(start, step)) / width;
    sums[step]! += part * total;
    counts[step]! += part * count;
  }
}

/**
 * Adds up usages that share the same grid. The result has the `intervalMs` of the part with the
 * most profiles.
 */
export function mergeUsage(parts: readonly Usage[], grid: TimeGrid): Usage {
  const [sums, counts] = [zeros(grid), zeros(grid)];
  for (const part of parts) {
    for (let step = 0; step < grid.stepCount; step++) {
      sums[step]! += part.sums[step]!;
      counts[step]! += part.counts[step]!;
    }
  }
  const [largest] = parts.toSorted((a, b) => b.profileCount - a.profileCount);
  const intervalMs = largest?.intervalMs ?? DEFAULT_INTERVAL_MS;
  const endMs = parts.reduce((latest, part) => Math.max(latest, part.endMs), -Infinity);
  const wholeCount = parts.reduce((sum, part) => sum + part.wholeCount, 0);
  return { ...parts.reduce(addTally, emptyTally()), intervalMs, endMs, wholeCount, sums, counts };
}

/**
 * Returns the level of a total as files and verdicts use it: its value per profiled second, or per
 * profile for a gauge.
 */
export function levelOf(total: number, { profileCount, coveredMs }: Coverage, isGauge: boolean): number {
  const divisor = isGauge ? profileCount : coveredMs / 1000;
  return divisor > 0 ? total / divisor : 0;
}

/** Returns the median interval of the series, in which those with few profiles count less. */
function usualInterval(series: readonly SeriesProfiles[]): number | undefined {
  const measured = series.flatMap(({ timesMs, sumIntervalsMs }) => {
    const unsummed = sumIntervalsMs ? timesMs.filter((_, i) => sumIntervalsMs[i] === 0) : timesMs;
    const ms =
      unsummed.length > 1
        ? latestInterval(new Float64Array(unsummed).sort())
        : sumIntervalsMs?.findLast(Boolean);
    return ms ? [{ ms, weight: timesMs.length }] : [];
  });
  let left = measured.reduce((sum, { weight }) => sum + weight, 0) / 2;
  return measured.sort((a, b) => a.ms - b.ms).find(({ weight }) => (left -= weight) < 0)?.ms;
}

function weightedCount({ profileCounts, weights }: SeriesProfiles, i: number): number {
  return (profileCounts?.[i] ?? 1) * (weights?.[i] ?? 1);
}

function zeros({ stepCount }: TimeGrid): number[] {
  return Array<number>(stepCount).fill(0);
}

type Labels = LabeledUsage["labels"];

/** This many instances show how a larger fleet is composed, to within a few percent. */
const MAX_INSTANCES = 512;

/** Returns a key that is the same for all series of one instance. */
export function instanceKey(labels: Labels): string {
  return JSON.stringify(identifyingLabels(Object.keys(labels)).map((name) => [name, labels[name]]));
}

/**
 * Keeps an even sample of many instances: those with the smallest hashes. An instance that is in
 * the sample of a whole query is therefore in that of every backend that has seen it.
 */
export function sampleInstances<Item>(items: Iterable<Item>, keyOf: (item: Item) => string): Item[] {
  return Array.from(items, (item) => ({ item, hash: hashOf(keyOf(item)) }))
    .sort((a, b) => a.hash - b.hash)
    .slice(0, MAX_INSTANCES)
    .map(({ item }) => item);
}

/** Merges what the backends report on each instance, and keeps the labels common to its parts. */
export function joinInstances(parts: readonly LabeledUsage[], grid: TimeGrid): LabeledUsage[] {
  const byKey = Map.groupBy(parts, ({ labels }) => instanceKey(labels));
  return sampleInstances(byKey, ([key]) => key).map(([, own]) => {
    const common = Object.entries(own[0]!.labels).filter(([name, value]) =>
      own.every(({ labels }) => labels[name] === value),
    );
    return { ...mergeUsage(own, grid), labels: Object.fromEntries(common) };
  });
}
