import { type Memory, type ExactColumn, ExactSums } from "@hearth/columns";
import type { TypeSum } from "./type-sums.ts";

/**
 * The precomputed sums for one profile type in a dataset. A rollup holds each stack trace's total
 * value across all rows. The sums are exact, and no stack traces are dropped.
 */
export interface Rollup {
  /**
   * The value of the `__profile_type__` label, or an empty string for series that do not have this
   * label.
   */
  readonly profileType: string;
  readonly rowCount: number;
  /** The indexes of the stack traces that have a non-zero sum, in ascending order. */
  readonly stacktrace: Uint32Array;
  /** The sum for each entry in `stacktrace`. Every sum is greater than 0. */
  readonly value: ExactColumn;
}

/**
 * A rollup is only stored if each of its sums replaces at least this many samples on average.
 * Otherwise, reading the rollup would cost almost as much as reading the samples.
 */
const MIN_SAMPLES_PER_SUM = 2;

/** Builds the rollups of the profile types that average at least two samples per stack trace. */
export function rollUp(types: Iterable<TypeSum>, memory: Memory): Rollup[] {
  const rollups: Rollup[] = [];
  for (const { profileType, rowCount, sampleCount, sums } of types) {
    const count = countSums(sums.low, sums.high);
    if (count * MIN_SAMPLES_PER_SUM <= sampleCount)
      rollups.push({ profileType, rowCount, ...pickSums(sums, count, memory) });
  }
  return rollups;
}

function countSums(low: Float64Array, high: Float64Array | undefined): number {
  let count = 0;
  for (let i = 0; i < low.length; i++) if (low[i] !== 0 || (high && high[i] !== 0)) count++;
  return count;
}

function pickSums(
  { low, high }: ExactColumn,
  count: number,
  memory: Memory,
): Pick<Rollup, "stacktrace" | "value"> {
  const stacktrace = memory.uint32(count);
  const picked = { low: memory.float64(count), high: high && memory.float64(count) };
  for (let i = 0, to = 0; i < low.length; i++) {
    if (low[i] === 0 && !(high && high[i] !== 0)) continue;
    stacktrace[to] = i;
    picked.low[to] = low[i]!;
    if (picked.high) picked.high[to] = high![i]!;
    to++;
  }
  return { stacktrace, value: picked };
}

/** Returns the sum of all values. */
export function sumOf({ low, high }: ExactColumn): { low: number; high: number } {
  const sum = new ExactSums(1);
  for (let i = 0; i < low.length; i++) sum.add(0, low[i]!, high?.[i]);
  return { low: sum.low[0]!, high: sum.high?.[0] ?? 0 };
}

export const PROFILE_TYPE_LABEL = "__profile_type__";
