import { exactToBigInt, WORD, type ExactColumn } from "@hearth/columns";

/** An exact integer with the value `high · 2^52 + low`, used as a threshold. */
export interface ExactValue {
  readonly low: number;
  readonly high: number;
}

export const ZERO: ExactValue = { low: 0, high: 0 };

/** Returns whether `column[index]` is at least `threshold`. */
export function isAtLeast(column: ExactColumn, index: number, threshold: ExactValue): boolean {
  const high = column.high === undefined ? 0 : column.high[index]!;
  return high === threshold.high ? column.low[index]! >= threshold.low : high > threshold.high;
}

/**
 * Returns the `k`-th largest of the values at `indexes`, counting duplicates separately. Requires
 * `1 <= k <= indexes.length`.
 *
 * @remarks Runs in linear time on average, provided that all values are below 2^52.
 */
export function kthLargest(column: ExactColumn, indexes: Uint32Array, k: number): ExactValue {
  if (column.high !== undefined) return kthLargestBig(column, indexes, k);
  const values = new Float64Array(indexes.length);
  for (let i = 0; i < indexes.length; i++) values[i] = column.low[indexes[i]!]!;
  return { low: select(values, values.length - k), high: 0 };
}

/** Like {@link kthLargest}, for doubles. Returns 0 if there are fewer than `k`. */
export function kthLargestOf(values: Float64Array, k: number): number {
  return k > values.length ? 0 : select(values.slice(), values.length - k);
}

function kthLargestBig(column: ExactColumn, indexes: Uint32Array, k: number): ExactValue {
  const values = BigInt64Array.from(indexes, (index) => exactToBigInt(column, index)).sort();
  const value = values[values.length - k]!;
  return { low: Number(value % BigInt(WORD)), high: Number(value / BigInt(WORD)) };
}

/**
 * The selection falls back to sorting once it has visited each value this many times on average.
 * With good pivots, it visits each value about three times.
 */
const MAX_PASSES = 8;

/**
 * Returns the value that would be at index `rank` if `values` were sorted. It uses Hoare's
 * quickselect, which reorders `values` in place.
 */
function select(values: Float64Array, rank: number): number {
  let left = 0;
  let right = values.length - 1;
  let budget = MAX_PASSES * values.length;
  while (left < right) {
    // Bad pivots would make the selection quadratic, so we sort the rest once the budget is spent.
    // Real trees cause bad pivots when a large caller precedes callees with ascending values.
    if ((budget -= right - left) < 0) return values.subarray(left, right + 1).sort()[rank - left]!;
    const pivot = medianOfThree(values[left]!, values[(left + right) >>> 1]!, values[right]!);
    let i = left;
    let j = right;
    while (i <= j) {
      while (values[i]! < pivot) i++;
      while (values[j]! > pivot) j--;
      if (i > j) break;
      const swapped = values[i]!;
      values[i++] = values[j]!;
      values[j--] = swapped;
    }
    if (rank <= j) right = j;
    else if (rank >= i) left = i;
    else break;
  }
  return values[rank]!;
}

function medianOfThree(a: number, b: number, c: number): number {
  return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
}
