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
  /** The usual time between two profiles of one series. */
  readonly intervalMs: number;
  /**
   * Where profiles were summed, as by downsampling, `intervalMs` is the time between the sums. This
   * is then the time between the original profiles. Otherwise, it is absent or 0.
   */
  readonly unsummedIntervalMs?: number;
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
}

export interface Coverage {
  readonly profileCount: number;
  /** How long profiles were being recorded, excluding gaps. */
  readonly coveredMs: number;
}

/**
 * Most SDKs upload at this interval. We assume it if the interval cannot be determined from the
 * profiles.
 */
const DEFAULT_INTERVAL_MS = 15_000;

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

export function tallyOf({ timesMs, totals, profileCounts }: SeriesProfiles): Tally {
  return {
    total: totals.reduce((sum, total) => sum + total, 0),
    profileCount: profileCounts?.reduce((sum, count) => sum + count, 0) ?? totals.length,
    firstMs: timesMs.reduce((first, timeMs) => Math.min(first, timeMs), Infinity),
    lastMs: timesMs.reduce((last, timeMs) => Math.max(last, timeMs), -Infinity),
  };
}

/**
 * Sums profiles on a grid. Each profile is spread over one profile interval. Otherwise, a steady
 * service would zigzag whenever the step is not a multiple of the interval.
 *
 * @param durationMs - the duration that the profiles state, or 0. It serves as the interval if no
 *   series has two profiles.
 */
export function measureUsage(series: readonly SeriesProfiles[], grid: TimeGrid, durationMs = 0): Usage {
  const intervalsMs = new Float64Array(series.flatMap(intervalsOf)).sort();
  const intervalMs =
    intervalsMs[intervalsMs.length >> 1] ?? (durationMs >= 1 ? durationMs : DEFAULT_INTERVAL_MS);
  const width = intervalMs / grid.stepMs;
  const [sums, counts] = [zeros(grid), zeros(grid)];
  for (const { timesMs, totals, profileCounts } of series) {
    for (let i = 0; i < timesMs.length; i++) {
      const start = (timesMs[i]! - grid.startMs) / grid.stepMs;
      const end = Math.min(start + width, grid.stepCount);
      for (let step = Math.max(0, Math.floor(start)); step < end; step++) {
        const part = (Math.min(end, step + 1) - Math.max(start, step)) / width;
        sums[step]! += part * totals[i]!;
        counts[step]! += part * (profileCounts?.[i] ?? 1);
      }
    }
  }
  const tally = series.map(tallyOf).reduce(addTally, emptyTally());
  const hasSums = series.some(({ profileCounts }) => profileCounts?.some((count) => count > 1));
  return {
    ...tally,
    intervalMs,
    sums,
    counts,
    ...(hasSums && { unsummedIntervalMs: unsummedInterval(series, intervalMs) }),
  };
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

/**
 * Only this many of a series' latest intervals are used to find the median interval. The limit
 * bounds the cost of sorting the intervals of all series.
 */
const MAX_SAMPLED_INTERVALS = 64;

function intervalsOf({ timesMs }: SeriesProfiles): number[] {
  if (timesMs.length < 2) return [];
  const sorted = new Float64Array(timesMs).sort().slice(-MAX_SAMPLED_INTERVALS - 1);
  return Array.from(sorted.subarray(1), (timeMs, i) => timeMs - sorted[i]!).filter((ms) => ms > 0);
}

/**
 * A sum has the time of its last profile, so its profiles fill the time since the sum before it. A
 * lone sum is assumed to fill `intervalMs`.
 */
function unsummedInterval(series: readonly SeriesProfiles[], intervalMs: number): number {
  const entries = series.map(({ timesMs, profileCounts }) =>
    timesMs
      .map((timeMs, i) => ({ timeMs, count: profileCounts?.[i] ?? 1 }))
      .sort((a, b) => a.timeMs - b.timeMs)
      .slice(-MAX_SAMPLED_INTERVALS - 1),
  );
  const measured = entries
    .flatMap((own) => own.slice(1).map(({ timeMs, count }, i) => (timeMs - own[i]!.timeMs) / count))
    .filter((ms) => ms > 0);
  const intervalsMs = measured.length > 0 ? measured : entries.flat().map(({ count }) => intervalMs / count);
  return new Float64Array(intervalsMs).sort()[intervalsMs.length >> 1]!;
}

function zeros({ stepCount }: TimeGrid): number[] {
  return Array<number>(stepCount).fill(0);
}
