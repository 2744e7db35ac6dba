/*
 * Works out when each profile's sender was due to send the next one.
 *
 * That is not simply the time of the next profile, because several processes may share their
 * labels. Profiles at 0, 1, 2, 10, 11, 12 and 20 seconds come from three workers that each upload
 * every 10 seconds. We learn that from the way in which their times repeat. Workers that take turns
 * at exactly even distances cannot be told from one process that uploads more often.
 *
 * All times are in ascending order. The file imports nothing, because the browser loads it too.
 */

/** Most SDKs upload at this interval. We assume it if the profiles reveal none. */
export const DEFAULT_INTERVAL_MS = 15_000;
/** No process uploads faster. Profiles that are closer together form a burst of several workers. */
const MIN_INTERVAL_MS = 500;
/** No profile covers more time, so a query need not look further beyond its range. */
export const MAX_EFFECTIVE_DURATION_MS = 60 * 60_000;
/** A longer gap means that the sender was away, and does not count as an upload interval. */
const MAX_INTERVAL_MS = MAX_EFFECTIVE_DURATION_MS + 5 * 60_000;

/** Profiles should span at least this much time to reveal their cadence (upload interval). */
export const MIN_CADENCE_MS = 10 * 60_000;
/** Intervals and workers change, so we measure windows of at least this length and size. */
const WINDOW = { lengthMs: MIN_CADENCE_MS, profiles: 12 };
/** These limits bound the search for workers that upload at different moments. */
const SEARCH = { workers: 128, intervalMs: 125_000, profiles: 512 };
/** By default, no SDK uploads more often than every 10 seconds. */
const USUAL_MIN_INTERVAL_MS = 9000;

/**
 * Thresholds for the mean error of predicted times, relative to the distance between profiles.
 * `most` is the maximum that a single gap adds, so that outliers don't dominate.
 */
const FIT_ERROR = { exact: 0.01, good: 0.05, poor: 0.25, most: 0.5 };

interface Cadence {
  /** The time between two profiles of one process. */
  readonly intervalMs: number;
  /** Whether workers upload at different moments. Otherwise, each burst replaces the one before. */
  readonly isStaggered: boolean;
  /** How badly this cadence predicts the actual times. 0 is a perfect fit. See `FIT_ERROR`. */
  readonly fitError: number;
}

/** Returns the upload interval in milliseconds, or undefined if there are too few profiles. */
export function latestInterval(timesMs: Float64Array): number | undefined {
  const [start] = windowsOf(timesMs).at(-1) ?? [];
  return cadenceOf(timesMs.subarray(start))?.intervalMs;
}

/** Tells whether profiles came at three or more moments. Two uploads don't promise a third. */
export function hasCadence(timesMs: Float64Array): boolean {
  return burstEnd(timesMs, burstEnd(timesMs, 0)) < timesMs.length;
}

/**
 * Returns the time at which each profile stops being current. That is the time of its sender's next
 * profile, or one interval later if that profile is missing.
 *
 * @returns undefined if the profiles reveal no interval.
 */
export function dueTimes(timesMs: Float64Array): Float64Array | undefined {
  const windows = windowsOf(timesMs);
  const cadences: (Cadence | undefined)[] = [];
  let workers = 0;
  for (const [start, end] of windows) {
    // Usually nothing has changed, which is much cheaper to check than measuring again.
    const last = cadences.at(-1);
    if (last && repeats(timesMs, [start, end], workers, last.intervalMs)) cadences.push(last);
    else {
      const found = cadenceOf(timesMs.subarray(start, end + 1));
      workers = Math.round(
        ((found?.intervalMs ?? 0) * (end - start - 1)) / (timesMs[end - 1]! - timesMs[start]!),
      );
      cadences.push(found);
    }
  }
  // A rollout of many workers blurs their pattern, so such a window uses a neighbor's cadence.
  let cadence = cadences.find(isClear) ?? cadences.find(Boolean);
  if (!cadence) return undefined;
  const dueMs = new Float64Array(timesMs.length);
  for (const [i, window] of windows.entries()) {
    if (isClear(cadences[i])) cadence = cadences[i]!;
    (cadence.isStaggered ? matchWorkers : matchBursts)(timesMs, window, cadence.intervalMs, dueMs);
  }
  return dueMs;
}

type Window = readonly [start: number, end: number];

/** Divides profiles into windows. A rest that would be too short joins the last window. */
function windowsOf(timesMs: Float64Array): Window[] {
  const windows: Window[] = [];
  const count = timesMs.length;
  for (let start = 0, end = 0; start < count; start = end) {
    end = start + WINDOW.profiles;
    while (end < count && timesMs[end]! < timesMs[start]! + WINDOW.lengthMs) end++;
    end = burstEnd(timesMs, end - 1, Math.min(count, end + SEARCH.workers));
    if (count - end < WINDOW.profiles || timesMs[count - 1]! - timesMs[end]! < WINDOW.lengthMs / 2)
      end = count;
    windows.push([start, end]);
  }
  return windows;
}

/** Tells whether every profile comes one interval after the one that is `workers` before it. */
function repeats(timesMs: Float64Array, [start, end]: Window, workers: number, intervalMs: number): boolean {
  if (!(workers >= 1 && workers < end - start)) return false;
  const toleranceMs = (FIT_ERROR.good * intervalMs) / workers;
  for (let i = start + workers; i < end; i++)
    if (Math.abs(timesMs[i]! - timesMs[i - workers]! - intervalMs) > toleranceMs) return false;
  return true;
}

function cadenceOf(timesMs: Float64Array): Cadence | undefined {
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
  const intervalMs = typicalOf(gapsMs);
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
    const gapsMs: number[] = [];
    for (let i = workers; i < timesMs.length; i++) gapsMs.push(timesMs[i]! - timesMs[i - workers]!);
    const intervalMs = typicalOf(gapsMs);
    if (intervalMs > SEARCH.intervalMs) break;
    if (intervalMs < MIN_INTERVAL_MS) continue;
    // The sum starts above 0, because a few profiles can fit by chance.
    let sum = FIT_ERROR.poor;
    for (const gapMs of gapsMs) sum += Math.min(FIT_ERROR.most, workers * Math.abs(gapMs / intervalMs - 1));
    if (sum / gapsMs.length >= maxFitError) continue;
    best = { intervalMs, isStaggered: true, fitError: sum / gapsMs.length };
    maxFitError = best.fitError / 2;
  }
  return best;
}

/** Makes each burst last until the next one, unless that is more than half an interval late. */
function matchBursts(
  timesMs: Float64Array,
  [first, last]: Window,
  intervalMs: number,
  dueMs: Float64Array,
): void {
  for (let start = first, end; start < last; start = end) {
    end = burstEnd(timesMs, start, last);
    const gapMs = end < timesMs.length ? timesMs[end]! - timesMs[start]! : Infinity;
    // A window in which the interval changed has two intervals, so a repeated gap counts as well.
    const durationMs = gapMs <= 1.5 * intervalMs || isRepeated(timesMs, start, end) ? gapMs : intervalMs;
    for (let i = start; i < end; i++) dueMs[i] = timesMs[i]! + durationMs;
  }
}

/** Makes each profile last until the one that comes closest to an interval later. */
function matchWorkers(
  timesMs: Float64Array,
  [start, end]: Window,
  intervalMs: number,
  dueMs: Float64Array,
): void {
  for (let i = start, next = start; i < end; i++) {
    const expectedMs = timesMs[i]! + intervalMs;
    while (next < timesMs.length && timesMs[next]! < expectedMs) next++;
    const earlyMs = expectedMs - timesMs[next - 1]!;
    const lateMs = next < timesMs.length ? timesMs[next]! - expectedMs : Infinity;
    // A profile that is further away belongs to another worker. Near the end of the data, this
    // worker's next profile is not known.
    const isFound = lateMs < Infinity && Math.min(earlyMs, lateMs) < intervalMs / (next - i) / 2;
    dueMs[i] = isFound ? timesMs[earlyMs < lateMs ? next - 1 : next]! : expectedMs;
  }
}

/** Tells whether the gap after the burst `[start, end)` is like the one before or the one after. */
function isRepeated(timesMs: Float64Array, start: number, end: number): boolean {
  const gapAt = (next: number): number => (timesMs[next] ?? NaN) - (timesMs[next - 1] ?? NaN);
  const neighborsMs = [gapAt(start), gapAt(burstEnd(timesMs, end))];
  return gapAt(end) <= WINDOW.lengthMs && countNear(neighborsMs, gapAt(end), FIT_ERROR.good) > 0;
}

/** Returns the index just past the burst (a run of nearly simultaneous profiles) at `start`. */
function burstEnd(timesMs: Float64Array, start: number, limit = timesMs.length): number {
  let end = start + 1;
  while (end < limit && timesMs[end]! - timesMs[end - 1]! < MIN_INTERVAL_MS) end++;
  return end;
}

/** Returns the median. If most values agree with the first one, we take that and save the sort. */
function typicalOf(values: ArrayLike<number>): number {
  if (countNear(values, values[0]!, 0.001) > values.length / 2) return values[0]!;
  return new Float64Array(values).sort()[(values.length - 1) >> 1]!;
}

function countNear(values: ArrayLike<number>, center: number, share: number): number {
  let count = 0;
  for (let i = 0; i < values.length; i++) if (Math.abs(values[i]! - center) <= share * center) count++;
  return count;
}

function isUsual(intervalMs: number): boolean {
  return intervalMs >= USUAL_MIN_INTERVAL_MS;
}

/** Tells whether a cadence is credible: it fits the times, or its interval is usual for an SDK. */
function isClear(cadence: Cadence | undefined): boolean {
  return cadence !== undefined && (cadence.fitError < FIT_ERROR.poor || isUsual(cadence.intervalMs));
}
