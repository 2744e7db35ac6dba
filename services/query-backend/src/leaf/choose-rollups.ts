import { type DatasetRollups, type MarkedProfiles, profileMarks } from "@hearth/block";
import { DataLossError, NotFoundError } from "@hearth/errors";
import { throwIfAborted, type Turns } from "@hearth/runtime";
import { namedAsAsked, selectSeries } from "@hearth/labels";
import type { DatasetSource } from "./dataset-source.ts";
import type { LeafRequest } from "./leaf-request.ts";
import { type RollupRequest, usableRollups } from "./usable-rollups.ts";

/** A time range that includes both endpoints, like the ranges in dataset metadata. */
interface DatasetSpan {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
}

/**
 * Decides, for each dataset, whether the query can read rollups instead of rows. A profile that was
 * stored twice must be counted only once, but a duplicate cannot be removed from a precomputed sum.
 * We therefore use a dataset's rollups only if none of its profiles also appear in another dataset
 * in the leaf.
 *
 * To detect duplicates, we compare short hashes of the profiles, called marks. All copies of a
 * profile have the same tenant, service, series, timestamp and mark. Rollups store the marks of a
 * dataset's earliest and latest profiles; any other marks have to be computed from the rows.
 *
 * @param options.reads - the maximum number of concurrent reads.
 */
export async function chooseRollups(
  sources: readonly DatasetSource[],
  request: LeafRequest & RollupRequest,
  { reads, turns }: { reads: number; turns: Pick<Turns, "pass"> },
  signal: AbortSignal,
): Promise<ReadonlyMap<DatasetSource, DatasetRollups>> {
  const candidates = new Map<DatasetSource, DatasetRollups>();
  await forEach(sources, reads, signal, async (source) => {
    await turns.pass();
    // If the rollups are unreadable, we fall back to reading the rows. If the rows are damaged too,
    // the error is reported at that point.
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

/**
 * Returns true if we can be sure that the other datasets hold no duplicates of the profiles in
 * `source`. The check may disregard series that do not match the query.
 */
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
    // Datasets from different shards often overlap in time, but they only have series in common if
    // shard placement has changed. Without a common series, there can be no duplicate profiles.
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

/**
 * Returns the result of `read`, or undefined if the read fails because the data is damaged or
 * missing.
 */
async function unlessUnreadable<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof DataLossError || error instanceof NotFoundError) return undefined;
    throw error;
  }
}

/**
 * Returns the stored marks (profile hashes) that cover `range`. Rollups store marks for only two
 * time windows, one at the start of the dataset and one at the end. If neither window contains the
 * whole range, the result is undefined.
 */
function marksWithin(rollups: DatasetRollups | undefined, range: DatasetSpan): Uint32Array | undefined {
  if (!rollups) return undefined;
  const { head, tail } = rollups.ends;
  return [head, tail].find((end) => covers(end, range))?.marks;
}

function covers({ startMs, endMs }: MarkedProfiles, { minTimeMs, maxTimeMs }: DatasetSpan): boolean {
  return startMs <= minTimeMs && maxTimeMs < endMs;
}

/**
 * Computes a mark (a short hash of the profile ID) for each of the dataset's rows in the given time
 * range. The result is empty if no series matches, because the query then ignores the whole
 * dataset.
 */
async function rowMarks(
  source: DatasetSource,
  { minTimeMs, maxTimeMs }: DatasetSpan,
  { matchers }: LeafRequest,
  signal: AbortSignal,
): Promise<Uint32Array> {
  const series = selectSeries(namedAsAsked(await source.series(signal), matchers), matchers);
  if (series.length === 0) return new Uint32Array(0);
  return profileMarks(await source.rows(signal), { startMs: minTimeMs, endMs: maxTimeMs + 1 });
}

/** Returns whether two arrays have an element in common. Both must be sorted in ascending order. */
function intersects(a: Uint32Array, b: Uint32Array): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    if (a[i] === b[j]) return true;
    if (a[i]! < b[j]!) i++;
    else j++;
  }
  return false;
}

function overlap(a: DatasetSpan, b: DatasetSpan): DatasetSpan | undefined {
  const minTimeMs = Math.max(a.minTimeMs, b.minTimeMs);
  const maxTimeMs = Math.min(a.maxTimeMs, b.maxTimeMs);
  return minTimeMs <= maxTimeMs ? { minTimeMs, maxTimeMs } : undefined;
}

function groupOf({ meta }: DatasetSource): string {
  return JSON.stringify([meta.tenant, meta.service]);
}

/**
 * Runs `action` on every item, with at most `reads` calls in flight, and stops at the first
 * failure. There may be a hundred thousand items, so we avoid creating a promise for each item up
 * front.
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
