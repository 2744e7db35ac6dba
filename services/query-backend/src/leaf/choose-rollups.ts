import { type DatasetRollups, type MarkedProfiles, profileMarks } from "@hearth/block";
import { DataLossError, NotFoundError } from "@hearth/errors";
import { throwIfAborted, type Turns } from "@hearth/runtime";
import { selectSeries } from "@hearth/series-index";
import type { DatasetSource } from "./dataset-source.ts";
import type { LeafRequest } from "./leaf-request.ts";
import { usableRollups } from "./usable-rollups.ts";

/** Both ends are inclusive, as in the metadata of datasets. */
interface TimeRange {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
}

/**
 * Selects the datasets whose rollups can be used. A profile that is stored twice must count once,
 * but a sum cannot be corrected for repeats. So rollups are used only if a dataset shares no
 * profile with another dataset of the leaf.
 *
 * Copies of a profile have the same tenant, service, series and time, and the same mark, a short
 * hash. Rollups contain the marks of the first and last profiles. For other profiles, marks are
 * computed from the rows.
 *
 * @param options.reads - number of concurrent reads.
 */
export async function chooseRollups(
  sources: readonly DatasetSource[],
  request: LeafRequest,
  { reads, turns }: { reads: number; turns: Pick<Turns, "pass"> },
  signal: AbortSignal,
): Promise<ReadonlyMap<DatasetSource, DatasetRollups>> {
  const candidates = new Map<DatasetSource, DatasetRollups>();
  await forEach(sources, reads, signal, async (source) => {
    await turns.pass();
    // Without rollups, the rows are read instead. If those are damaged too, that read reports it.
    const rollups = await unlessUnreadable(usableRollups(source, request, signal));
    if (rollups) candidates.set(source, rollups);
  });
  const chosen = new Map<DatasetSource, DatasetRollups>();
  const groups = Map.groupBy(sources, groupOf);
  await forEach([...candidates.keys()], reads, signal, async (source) => {
    await turns.pass();
    const others = groups.get(groupOf(source))!;
    const isAlone = await sharesNoProfile(source, others, { candidates, request }, signal);
    if (isAlone) chosen.set(source, candidates.get(source)!);
  });
  return chosen;
}

/** Whether a dataset shares no profile with the matching series of `others`. */
async function sharesNoProfile(
  source: DatasetSource,
  others: readonly DatasetSource[],
  context: { candidates: ReadonlyMap<DatasetSource, DatasetRollups>; request: LeafRequest },
  signal: AbortSignal,
): Promise<boolean> {
  const { candidates, request } = context;
  for (const other of others) {
    const common = overlap(source.meta, other.meta);
    if (other === source || !common) continue;
    // The shards of a service overlap in time, but share series only if placement has changed.
    if (other.shard !== source.shard && (await unlessUnreadable(sharesNoSeries(source, other, signal))))
      continue;
    const own = marksWithin(candidates.get(source), common);
    if (!own) return false;
    const theirs =
      marksWithin(candidates.get(other), common) ??
      (await unlessUnreadable(rowMarks(other, common, request, signal)));
    if (!theirs || intersects(own, theirs)) return false;
  }
  return true;
}

async function sharesNoSeries(a: DatasetSource, b: DatasetSource, signal: AbortSignal): Promise<boolean> {
  const fingerprints = new Set((await a.series(signal)).fingerprints);
  return !(await b.series(signal)).fingerprints.some((fingerprint) => fingerprints.has(fingerprint));
}

/** Awaits a read. @returns undefined if the data is damaged or missing. */
async function unlessUnreadable<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof DataLossError || error instanceof NotFoundError) return undefined;
    throw error;
  }
}

/**
 * Returns marks that include all profiles in a time range. Rollups mark only the profiles at both
 * ends of a dataset; returns undefined if neither end covers the range.
 */
function marksWithin(rollups: DatasetRollups | undefined, range: TimeRange): Uint32Array | undefined {
  if (!rollups) return undefined;
  const { head, tail } = rollups.ends;
  return [head, tail].find((end) => covers(end, range))?.marks;
}

function covers({ startMs, endMs }: MarkedProfiles, { minTimeMs, maxTimeMs }: TimeRange): boolean {
  return startMs <= minTimeMs && maxTimeMs < endMs;
}

/**
 * Returns marks of the rows in a time range. Returns none if no series of the dataset matches,
 * since the query ignores its rows.
 */
async function rowMarks(
  source: DatasetSource,
  { minTimeMs, maxTimeMs }: TimeRange,
  { matchers }: LeafRequest,
  signal: AbortSignal,
): Promise<Uint32Array> {
  const series = selectSeries(await source.series(signal), matchers);
  if (series.length === 0) return new Uint32Array(0);
  return profileMarks(await source.rows(signal), { startMs: minTimeMs, endMs: maxTimeMs + 1 });
}

/** Whether two ascending lists share an element. */
function intersects(a: Uint32Array, b: Uint32Array): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    if (a[i] === b[j]) return true;
    if (a[i]! < b[j]!) i++;
    else j++;
  }
  return false;
}

function overlap(a: TimeRange, b: TimeRange): TimeRange | undefined {
  const minTimeMs = Math.max(a.minTimeMs, b.minTimeMs);
  const maxTimeMs = Math.min(a.maxTimeMs, b.maxTimeMs);
  return minTimeMs <= maxTimeMs ? { minTimeMs, maxTimeMs } : undefined;
}

function groupOf({ meta }: DatasetSource): string {
  return JSON.stringify([meta.tenant, meta.service]);
}

/**
 * Runs `action` for each item, `reads` at a time. A leaf may have a hundred thousand items, so no
 * promise is created in advance. Stops at the first failure.
 */
async function forEach<T>(
  items: readonly T[],
  reads: number,
  signal: AbortSignal,
  action: (item: T) => Promise<void>,
): Promise<void> {
  const rest = items.values();
  let isOver = false;
  const takeTurns = async (): Promise<void> => {
    for (const item of rest) {
      if (isOver) return;
      throwIfAborted(signal);
      await action(item);
    }
  };
  try {
    await Promise.all(Array.from({ length: Math.max(1, reads) }, takeTurns));
  } finally {
    isOver = true;
  }
}
