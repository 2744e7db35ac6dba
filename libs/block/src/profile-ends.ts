import { heap, type Memory } from "@hearth/arena";
import type { RowColumns } from "@hearth/profile";

/*
 * A mark is a short hash of a profile id. Datasets store the marks of their earliest and latest
 * profiles. A retried push may put the same profile into two consecutive blocks, which then overlap
 * by a few seconds. Sums do not reveal which profiles they contain, so a reader compares these
 * marks before it adds the sums of two blocks.
 */

/**
 * Marked profiles at the start and at the end of a dataset. For a small dataset, `head` covers all
 * profiles.
 */
export interface ProfileEnds {
  readonly head: MarkedProfiles;
  readonly tail: MarkedProfiles;
}

/** Marks of all profiles of a dataset in `[startMs, endMs)`. */
export interface MarkedProfiles {
  readonly startMs: number;
  readonly endMs: number;
  /**
   * Distinct 32-bit marks, ascending. Equal profiles have equal marks; different profiles rarely
   * do.
   */
  readonly marks: Uint32Array;
}

/**
 * Number of rows that are marked at each end: 40 seconds of data for a service with 100 rows per
 * second and shard.
 */
const END_ROWS = 4096;

/** @param endRows - number of rows to mark at each end, at least 1. */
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

/** Returns the distinct marks of the profiles in `[startMs, endMs)`, ascending. */
export function profileMarks(
  { count, timeMs, profileId }: RowColumns,
  { startMs, endMs }: { startMs: number; endMs: number },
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

/** Combines the four words of a profile id, which are random, with XOR. */
function markOf(id: Uint8Array, at: number): number {
  let mark = 0;
  for (let byte = 0; byte < 16; byte++) mark ^= id[at + byte]! << ((byte % 4) * 8);
  return mark >>> 0;
}
