/** A time in which a program was recorded without a gap. */
export interface Run {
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
  readonly runs: Run[];
}

/** A pause up to this length is no gap. The scraper, for example, leaves out a second each time. */
export const PAUSE_MS = 3000;

/**
 * Sorts runs, and joins neighbors of the same share. Runs that overlap or are at most `closedMs`
 * apart are always joined, and get the larger share.
 */
export function joinRuns(runs: readonly Run[], closedMs = -1): Run[] {
  const joined: Run[] = [];
  for (const run of runs.toSorted((a, b) => a.startMs - b.startMs)) {
    const last = joined.at(-1);
    if (last && run.startMs - last.endMs <= Math.max(closedMs, last.share === run.share ? PAUSE_MS : -1))
      joined[joined.length - 1] = {
        ...last,
        endMs: Math.max(last.endMs, run.endMs),
        share: Math.max(last.share, run.share),
      };
    else joined.push(run);
  }
  return joined;
}

/**
 * Closes the shortest gaps between runs, until at most `maxGaps + 2 * lists.length` are left in all
 * lists together. Each list must come from `joinRuns`.
 */
export function limitGaps(lists: readonly (readonly Run[])[], maxGaps: number): Run[][] {
  const gapsMs = lists.flatMap((runs) => runs.slice(1).map(({ startMs }, i) => startMs - runs[i]!.endMs));
  const closedMs = new Float64Array(gapsMs).sort().at(-1 - maxGaps - 2 * lists.length);
  return lists.map((runs) => joinRuns(runs, closedMs));
}

/** Measures how long `runs` were recorded during `times`. Both must come from `joinRuns`. */
export function recordedMs(runs: readonly Run[], times = runs): number {
  let sumMs = 0;
  // `times` may be a whole service's long list, and `runs` a single pod's short one, so a binary
  // search skips the times before the first run.
  let j = 0;
  for (let step = 2 ** Math.floor(Math.log2(times.length)); step >= 1; step /= 2)
    if ((times[j + step]?.startMs ?? Infinity) <= (runs[0]?.startMs ?? 0)) j += step;
  for (let i = 0; i < runs.length && j < times.length;) {
    const [run, time] = [runs[i]!, times[j]!];
    const commonMs = Math.min(run.endMs, time.endMs) - Math.max(run.startMs, time.startMs);
    sumMs += Math.max(0, commonMs) * Math.min(run.share, time.share);
    if (run.endMs < time.endMs) i++;
    else j++;
  }
  return sumMs;
}
