/** A time in which a program was recorded without a gap. */
export interface RecordedPeriod {
  readonly startMs: number;
  readonly endMs: number;
  /** The fraction recorded. It is below 1 if summed profiles fill an unknown part of a bucket. */
  readonly share: number;
}

/** The times at which a group of series was recorded. */
export interface Recording {
  readonly labels: Readonly<Record<string, string>>;
  readonly total: number;
  /** The longest duration that a profile states, or 0. */
  readonly intervalMs: number;
  /** The periods, under the name that the wire format has for them. */
  readonly periods: RecordedPeriod[];
}

/** A pause up to this length is no gap. The scraper, for example, leaves out a second each time. */
export const PAUSE_MS = 3000;

/**
 * Sorts periods, and joins neighbors of the same share. Periods that overlap or are at most
 * `closedMs` apart are always joined, and get the larger share.
 */
export function joinPeriods(periods: readonly RecordedPeriod[], closedMs = -1): RecordedPeriod[] {
  const joined: RecordedPeriod[] = [];
  for (const period of periods.toSorted((a, b) => a.startMs - b.startMs)) {
    const last = joined.at(-1);
    if (
      last &&
      period.startMs - last.endMs <= Math.max(closedMs, last.share === period.share ? PAUSE_MS : -1)
    )
      joined[joined.length - 1] = {
        ...last,
        endMs: Math.max(last.endMs, period.endMs),
        share: Math.max(last.share, period.share),
      };
    else joined.push(period);
  }
  return joined;
}

/**
 * Closes the shortest gaps between periods, until at most `maxGaps + 2 * lists.length` are left in
 * all lists together. Each list must come from `joinPeriods`.
 */
export function limitGaps(
  lists: readonly (readonly RecordedPeriod[])[],
  maxGaps: number,
): RecordedPeriod[][] {
  const gapsMs = lists.flatMap((periods) =>
    periods.slice(1).map(({ startMs }, i) => startMs - periods[i]!.endMs),
  );
  const closedMs = new Float64Array(gapsMs).sort().at(-1 - maxGaps - 2 * lists.length);
  return lists.map((periods) => joinPeriods(periods, closedMs));
}

/** Measures how long `periods` were recorded during `times`. Both must come from `joinPeriods`. */
export function recordedMs(periods: readonly RecordedPeriod[], times = periods): number {
  let sumMs = 0;
  // `times` may be a whole service's long list, and `periods` a single pod's short one, so a binary
  // search skips the times before the first period.
  let j = 0;
  for (let step = 2 ** Math.floor(Math.log2(times.length)); step >= 1; step /= 2)
    if ((times[j + step]?.startMs ?? Infinity) <= (periods[0]?.startMs ?? 0)) j += step;
  for (let i = 0; i < periods.length && j < times.length;) {
    const [period, time] = [periods[i]!, times[j]!];
    const commonMs = Math.min(period.endMs, time.endMs) - Math.max(period.startMs, time.startMs);
    sumMs += Math.max(0, commonMs) * Math.min(period.share, time.share);
    if (period.endMs < time.endMs) i++;
    else j++;
  }
  return sumMs;
}
