import { DEFAULT_INTERVAL_MS, latestInterval } from "@hearth/profile/cadence";

/** A time range divided into equal steps. Step `i` starts at `startMs + i * stepMs`. */
export interface TimeGrid {
  readonly startMs: number;
  readonly stepMs: number;
  readonly stepCount: number;
}

/** The sum of some profiles' totals, and the times of the first and last of these profiles. */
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
  /** The usual time between two profiles of one process, or between two sums. */
  readonly intervalMs: number;
  /** For a gauge, the mean time that one original profile stands for, weighted by the totals. */
  readonly unsummedIntervalMs?: number;
  /** Whether some of the profiles were downsampled. */
  readonly hasSums?: boolean;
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
  /** The interval that each entry was summed over, or 0. By default, none is a sum. */
  readonly resolutionsMs?: readonly number[];
  /** The sums of a rollup have these instead of a resolution. */
  readonly extents?: readonly (SumExtent | undefined)[];
}

/** A sum stands for the time from its first profile until one hold after its last. */
export interface SumExtent {
  readonly firstMs: number;
  readonly holdMs: number;
}

export interface Coverage {
  readonly profileCount: number;
  /** How long profiles were being recorded, excluding gaps. */
  readonly coveredMs: number;
}

export function emptyTally(): Tally {
  return { total: 0, profileCount: 0, firstMs: Infinity, lastMs: -Infinity };
}

export function addTally(sum: Tally, part: Readonly<Tally>): Tally {
  sum.total += part.total;
  sum.profileCount += part.profileCount;
  sum.firstMs = Math.min(sum.firstMs, part.firstMs);
  sum.lastMs = Math.max(sum.lastMs, part.lastMs);
  return sum;
}

export function tallyOf({ timesMs, totals, profileCounts, extents }: SeriesProfiles): Tally {
  return {
    total: totals.reduce((sum, total) => sum + total, 0),
    profileCount: profileCounts?.reduce((sum, count) => sum + count, 0) ?? totals.length,
    firstMs: timesMs.reduce((first, timeMs, i) => Math.min(first, extents?.[i]?.firstMs ?? timeMs), Infinity),
    lastMs: timesMs.reduce((last, timeMs) => Math.max(last, timeMs), -Infinity),
  };
}

/**
 * Sums profiles on a grid. Each profile is spread over one profile interval, and each sum over its
 * own. Otherwise, a steady service would zigzag whenever the step is not a multiple of these.
 *
 * @param durationMs - the duration that the profiles state, or 0. It serves as the interval if no
 *   series has two profiles.
 */
export function measureUsage(series: readonly SeriesProfiles[], grid: TimeGrid, durationMs = 0): Usage {
  const intervalMs = usualInterval(series) ?? (durationMs >= 1 ? durationMs : DEFAULT_INTERVAL_MS);

  const steps = { grid, sums: zeros(grid), counts: zeros(grid) };
  for (const { timesMs, totals, profileCounts, resolutionsMs, extents } of series) {
    for (let i = 0; i < timesMs.length; i++) {
      const [timeMs, resolutionMs, extent] = [timesMs[i]!, resolutionsMs?.[i] ?? 0, extents?.[i]];
      const startMs = extent?.firstMs ?? timeMs - (resolutionMs && timeMs % resolutionMs);
      const widthMs = extent ? timeMs + extent.holdMs - startMs : resolutionMs || intervalMs;
      spreadOverSteps(steps, { startMs, widthMs, total: totals[i]!, count: profileCounts?.[i] ?? 1 });
    }
  }
  const { sums, counts } = steps;
  const tally = series.map(tallyOf).reduce(addTally, emptyTally());
  const hasSums = series.some(({ resolutionsMs }) => resolutionsMs?.some(Boolean));
  return { ...tally, intervalMs, sums, counts, ...(hasSums && { hasSums }) };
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
  return { ...parts.reduce(addTally, emptyTally()), intervalMs, sums, counts };
}

/** Returns the value per second, or the value per profile for a gauge. */
export function levelOf(total: number, { profileCount, coveredMs }: Coverage, isGauge: boolean): number {
  const divisor = isGauge ? profileCount : coveredMs / 1000;
  return divisor > 0 ? total / divisor : 0;
}

/** Returns the median interval of the series, in which those with few profiles count less. */
function usualInterval(series: readonly SeriesProfiles[]): number | undefined {
  const measured = series.flatMap(({ timesMs, resolutionsMs, extents }) => {
    const extent = extents?.findLast(Boolean);
    if (extent) return [{ ms: extent.holdMs, weight: timesMs.length }];
    const unsummed = resolutionsMs ? timesMs.filter((_, i) => resolutionsMs[i] === 0) : timesMs;
    const ms =
      unsummed.length > 1 ? latestInterval(new Float64Array(unsummed).sort()) : resolutionsMs?.at(-1);
    return ms ? [{ ms, weight: timesMs.length }] : [];
  });
  let left = measured.reduce((sum, { weight }) => sum + weight, 0) / 2;
  return measured.sort((a, b) => a.ms - b.ms).find(({ weight }) => (left -= weight) < 0)?.ms;
}

function zeros({ stepCount }: TimeGrid): number[] {
  return Array<number>(stepCount).fill(0);
}
