import { heap, type Memory } from "@hearth/columns";
import type { RowColumns } from "@hearth/profile";
import type { DatasetMeta } from "./block-meta.ts";

/*
 * A mark is a short hash of a profile ID. Datasets store the marks of their earliest and latest
 * profiles. A retried push may put the same profile into two consecutive blocks, which then overlap
 * by a few seconds. Sums do not reveal which profiles they contain, so a reader compares these
 * marks before it adds the sums of two blocks.
 */

/**
 * The marks of a dataset's earliest and latest profiles. A mark is a short hash of a profile ID. In
 * a small dataset, `head` covers all profiles.
 */
export interface ProfileEnds {
  readonly head: MarkedProfiles;
  readonly tail: MarkedProfiles;
}

/** The time range `[startMs, endMs)`. */
export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * The marks of a dataset's profiles in the time range `[startMs, endMs)`. A mark is a short hash of
 * a profile ID.
 */
export interface MarkedProfiles extends TimeSpan {
  /**
   * The marks (32-bit hashes of profile IDs), deduplicated and in ascending order. Copies of a
   * profile always have the same mark, and collisions between different profiles are rare.
   */
  readonly marks: Uint32Array;
}

const NO_MARKS: MarkedProfiles = { startMs: 0, endMs: 0, marks: new Uint32Array() };
/** The ends of a dataset without rows. */
export const NO_ENDS: ProfileEnds = { head: NO_MARKS, tail: NO_MARKS };

/**
 * We store a mark (a short hash of the profile ID) for this many rows at each end of a dataset's
 * time range. At 100 rows per second, the marks cover roughly the first and last 40 seconds.
 */
const END_ROWS = 4096;

/**
 * Computes short hashes of the profile IDs, called marks, for a dataset's earliest and latest
 * profiles.
 *
 * @param endRows - the number of rows to include at each end of the dataset's time range. Must be
 *   at least 1.
 */
export function profileEnds(
  rows: RowColumns,
  memory: Memory = heap,
  endRows: number = END_ROWS,
): ProfileEnds {
  const times = memory.float64(rows.count);
  times.set(rows.timeMs);
  times.sort();
  const startMs = times[0] ?? 0;
  const endMs = (times[rows.count - 1] ?? 0) + 1;
  const isSmall = rows.count <= 2 * endRows;
  const headEndMs = isSmall ? endMs : times[endRows]!;
  const tailStartMs = isSmall ? endMs : times[rows.count - 1 - endRows]! + 1;
  return {
    head: { startMs, endMs: headEndMs, marks: profileMarks(rows, { startMs, endMs: headEndMs }) },
    tail: { startMs: tailStartMs, endMs, marks: profileMarks(rows, { startMs: tailStartMs, endMs }) },
  };
}

/**
 * Returns the marks of all profiles in `[startMs, endMs)`, deduplicated and in ascending order. A
 * mark is a short hash of a profile ID.
 */
export function profileMarks(
  { count, timeMs, profileId }: RowColumns,
  { startMs, endMs }: TimeSpan,
): Uint32Array {
  const marks = new Uint32Array(count);
  let found = 0;
  for (let row = 0; row < count; row++) {
    if (timeMs[row]! >= startMs && timeMs[row]! < endMs) marks[found++] = markOf(profileId, row * 16);
  }
  const sorted = marks.subarray(0, found).sort();
  let distinct = 0;
  for (let i = 0; i < found; i++) if (i === 0 || sorted[i] !== sorted[i - 1]) sorted[distinct++] = sorted[i]!;
  return sorted.slice(0, distinct);
}

/** Returns the time that two datasets have in common, if there is any. */
export function overlapOf(a: DatasetMeta, b: DatasetMeta): TimeSpan | undefined {
  const startMs = Math.max(a.minTimeMs, b.minTimeMs);
  const endMs = Math.min(a.maxTimeMs, b.maxTimeMs) + 1;
  return startMs < endMs ? { startMs, endMs } : undefined;
}

/** Returns the marks of the end that contains all of `span`, if one does. */
export function marksWithin({ head, tail }: ProfileEnds, span: TimeSpan): Uint32Array | undefined {
  return [head, tail].find(({ startMs, endMs }) => startMs <= span.startMs && span.endMs <= endMs)?.marks;
}

/** Returns whether two ascending lists have a mark in common. */
export function marksIntersect(a: Uint32Array, b: Uint32Array): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    if (a[i] === b[j]) return true;
    if (a[i]! < b[j]!) i++;
    else j++;
  }
  return false;
}

/**
 * Hashes a profile ID to 32 bits by XORing its four words. This is good enough because the bits of
 * an ID are already random.
 */
function markOf(id: Uint8Array, at: number): number {
  let mark = 0;
  for (let byte = 0; byte < 16; byte++) mark ^= id[at + byte]! << ((byte % 4) * 8);
  return mark >>> 0;
}
