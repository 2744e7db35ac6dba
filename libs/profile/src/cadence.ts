/*
 * Works out how often each process of a sender uploads.
 *
 * That is not simply the distance between two profiles, because several processes may share their
 * labels. Profiles at 0, 1, 2, 10, 11, 12 and 20 seconds come from three workers that each upload
 * every 10 seconds. We learn that from the way in which their times repeat. Workers that take turns
 * at exactly even distances cannot be told from one process that uploads more often.
 *
 * All times are in ascending order. The file imports nothing, because the browser loads it too.
 */

/** Most SDKs upload at this interval. We assume it if the profiles reveal none. */
export const DEFAULT_INTERVAL_MS = 15_000;
/** No process uploads faster. Profiles that are closer together form a burst of several workers. */
export const MIN_INTERVAL_MS = 500;
/** No profile covers more time, so that a false duration cannot slow queries. */
export const MAX_EFFECTIVE_DURATION_MS = 60 * 60_000;
/**
 * Only uploads that are at most this far from a profile affect its interval. We call them its
 * neighbors. Prometheus looks back just as far for the value of a series.
 */
export const NEIGHBOR_MS = 5 * 60_000;
/** Times that differ by up to this share of a profile's duration count as equal. */
export const JITTER = 0.1;
/** A longer gap means that the sender was away, and does not count as an upload interval. */
const MAX_INTERVAL_MS = MAX_EFFECTIVE_DURATION_MS + 5 * 60_000;

/** Intervals change, so the latest one is measured on this much time, or this many profiles. */
const LATEST = { lengthMs: 2 * NEIGHBOR_MS, profiles: 12 };
/** These limits bound the search for workers that upload at different moments. */
const SEARCH = { workers: 128, intervalMs: 125_000, profiles: 512 };
/** By default, no SDK uploads more often than every 10 seconds. */
export const USUAL_MIN_INTERVAL_MS = 9000;
/** The median of this many gaps is close enough to that of all. */
const MEDIAN_SAMPLE = 31;

/**
 * Thresholds for the mean error of predicted times, relative to the distance between profiles.
 * `most` is the maximum that a single gap adds, so that outliers don't dominate.
 */
const FIT_ERROR = { exact: 0.01, good: 0.05, poor: 0.25, most: 0.5 };

export interface Cadence {
  /** The time between two profiles of one process. */
  readonly intervalMs: number;
  /** Whether workers upload at different moments. Otherwise, each burst replaces the one before. */
  readonly isStaggered: boolean;
  /** How badly this cadence predicts the actual times. 0 is a perfect fit. See `FIT_ERROR`. */
  readonly fitError: number;
}

/** Returns the upload interval in milliseconds, or undefined if there are too few profiles. */
export function latestInterval(timesMs: Float64Array): number | undefined {
  let start = Math.max(0, timesMs.length - LATEST.profiles);
  while (start > 0 && timesMs[start - 1]! >= timesMs.at(-1)! - LATEST.lengthMs) start--;
  return cadenceOf(timesMs.subarray(start))?.intervalMs;
}

/** Returns the simplest cadence that explains the times, or undefined if they reveal none. */
export function cadenceOf(timesMs: Float64Array): Cadence | undefined {
  const bursts = burstCadence(timesMs);
  if (bursts && bursts.fitError < (isUsual(bursts.intervalMs) ? FIT_ERROR.good : FIT_ERROR.exact))
    return bursts;
  return staggeredCadence(timesMs.subarray(0, SEARCH.profiles), bursts) ?? bursts;
}

/** Tries the explanation that there is one process, or that all workers upload together. */
function burstCadence(timesMs: Float64Array): Cadence | undefined {
  const gapsMs: number[] = [];
  let silentMs = 0;
  for (let start = 0, end; (end = burstEnd(timesMs, start)) < timesMs.length; start = end) {
    const gapMs = timesMs[end]! - timesMs[start]!;
    if (gapMs <= MAX_INTERVAL_MS) gapsMs.push(gapMs);
    silentMs += timesMs[end]! - timesMs[end - 1]!;
  }
  // Very many workers leave hardly any pauses, and those say nothing about their interval.
  if (gapsMs.length === 0 || silentMs < (timesMs.at(-1)! - timesMs[0]!) / 2) return undefined;
  const intervalMs = medianOf(gapsMs.length, (i) => gapsMs[i]!);
  let fitError = 0;
  for (const gapMs of gapsMs) {
    // Gaps of 15, 15 and 30 seconds suggest a lost upload, but 2, 2 and 6 suggest three workers.
    const expected = isUsual(intervalMs) ? Math.max(1, Math.round(gapMs / intervalMs)) : 1;
    fitError += Math.min(FIT_ERROR.most, Math.abs(gapMs / intervalMs - expected));
  }
  return { intervalMs, isStaggered: false, fitError: fitError / gapsMs.length };
}

/**
 * With `n` workers, every profile is one interval away from the `n`th after it. Multiples of `n`
 * fit as well, so more workers are only assumed if they explain the times twice as well.
 */
function staggeredCadence(timesMs: Float64Array, bursts: Cadence | undefined): Cadence | undefined {
  let best: Cadence | undefined;
  let maxFitError = (bursts?.fitError ?? FIT_ERROR.most) / 2;
  const maxWorkers = Math.min(SEARCH.workers, timesMs.length / 2);
  for (let workers = 2; workers <= maxWorkers && maxFitError > FIT_ERROR.exact / 2; workers++) {
    const count = timesMs.length - workers;
    const gapAt = (i: number): number => timesMs[i + workers]! - timesMs[i]!;
    const intervalMs = medianOf(count, gapAt);
    if (intervalMs > SEARCH.intervalMs) break;
    if (intervalMs < MIN_INTERVAL_MS) continue;
    // The sum starts above 0, because a few profiles can fit by chance.
    let sum = FIT_ERROR.poor;
    for (let i = 0; i < count && sum < maxFitError * count; i++)
      sum += Math.min(FIT_ERROR.most, workers * Math.abs(gapAt(i) / intervalMs - 1));
    if (sum >= maxFitError * count) continue;
    best = { intervalMs, isStaggered: true, fitError: sum / count };
    maxFitError = best.fitError / 2;
  }
  return best;
}

/** Returns the index just past the burst (a run of nearly simultaneous profiles) at `start`. */
function burstEnd(timesMs: Float64Array, start: number): number {
  let end = start + 1;
  while (end < timesMs.length && timesMs[end]! - timesMs[end - 1]! < MIN_INTERVAL_MS) end++;
  return end;
}

/** Returns the median of `count` values. Of many, it looks at an evenly spaced sample. */
function medianOf(count: number, valueAt: (i: number) => number): number {
  const sample = new Float64Array(Math.min(count, MEDIAN_SAMPLE));
  for (let i = 0; i < sample.length; i++) sample[i] = valueAt(Math.floor((i * count) / sample.length));
  return sample.sort()[(sample.length - 1) >> 1]!;
}

function isUsual(intervalMs: number): boolean {
  return intervalMs >= USUAL_MIN_INTERVAL_MS;
}
