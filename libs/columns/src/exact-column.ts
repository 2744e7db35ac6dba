import { heap, type Memory } from "./arena.ts";
import { keepHiddenClass } from "./keep-hidden-class.ts";

/**
 * Stores non-negative integers below 2^63 in typed arrays without losing precision. A double is
 * only exact up to 2^53, so each value is split as `high · 2^52 + low`, with `0 <= low < 2^52`. The
 * sum of two low parts stays below 2^53, so we can add them exactly and then carry into the high
 * part. The high column is omitted if all high parts are zero, which is nearly always the case.
 *
 * API responses use signed 64-bit integers, so sums saturate at 2^63 - 1. As a result, addition
 * never overflows or fails, and the result does not depend on the order of the operands.
 */

/** The base at which values are split, so that `value = high * WORD + low`. */
export const WORD = 2 ** 52;

/** The high part of {@link LARGEST}. The corresponding low part is `WORD - 1`. */
export const LARGEST_HIGH = 2 ** 11 - 1;

/** The largest supported value, 2^63 - 1. Sums are capped at this value. */
export const LARGEST = 2n ** 63n - 1n;

export interface ExactColumn {
  /** The low 52 bits of each value, so that `0 <= low < 2^52`. */
  readonly low: Float64Array;
  /** The high part of each value in `low`, or undefined if all high parts are zero. */
  readonly high: Float64Array | undefined;
}

/**
 * Returns the value at `index` as a bigint. The result is capped at {@link LARGEST}, because the
 * two parts can hold larger values than a response can.
 */
export function exactToBigInt(column: ExactColumn, index: number): bigint {
  const low = column.low[index]!;
  const high = column.high?.[index] ?? 0;
  if (high === 0) return BigInt(low);
  return high > LARGEST_HIGH ? LARGEST : BigInt(high) * BigInt(WORD) + BigInt(low);
}

/**
 * Builds a column from bigints in the range `0 <= value < 2^63`. This is slow, so use it only in
 * tests and rarely executed code.
 */
export function exactColumnFromBigInts(values: readonly bigint[]): ExactColumn {
  const sums = new ExactSums(values.length);
  for (const [index, value] of values.entries()) {
    sums.add(index, Number(value % BigInt(WORD)), Number(value / BigInt(WORD)));
  }
  return sums;
}

/** A fixed-size array of exact running totals, each capped at {@link LARGEST}. */
export class ExactSums implements ExactColumn {
  readonly low: Float64Array;
  readonly #memory: Memory;
  #high: Float64Array | undefined;

  /** Allocates `count` sums from `memory`, all starting at zero. */
  constructor(count: number, memory: Memory = heap) {
    this.#memory = memory;
    this.low = memory.float64(count);
  }

  get high(): Float64Array | undefined {
    return this.#high;
  }

  /** Adds the value `high · 2^52 + low` to the sum at `index`. Requires `0 <= low < 2^52`. */
  add(index: number, low: number, high = 0): void {
    const sum = this.low[index]! + low;
    if (sum < WORD && high === 0) {
      this.low[index] = sum;
      return;
    }
    this.#carry(index, sum, high);
  }

  /** Resets a sum to zero. */
  clear(index: number): void {
    this.low[index] = 0;
    if (this.#high) this.#high[index] = 0;
  }

  #carry(index: number, sum: number, high: number): void {
    this.#high ??= this.#memory.float64(this.low.length);
    const carried = sum >= WORD;
    const sumHigh = this.#high[index]! + high + (carried ? 1 : 0);
    const isTooLarge = sumHigh > LARGEST_HIGH;
    this.low[index] = isTooLarge ? WORD - 1 : carried ? sum - WORD : sum;
    this.#high[index] = isTooLarge ? LARGEST_HIGH : sumHigh;
  }
}

keepHiddenClass(new ExactSums(0));

export interface Clamped {
  readonly column: ExactColumn;
  /**
   * Whether the values may have been reduced to fit the limit. The flag is also set if the total
   * equals the limit exactly, because such a total may already have been capped by an earlier step.
   */
  readonly isClamped: boolean;
}

/**
 * Ensures that the total of a column fits in a signed 64-bit integer. Limiting each value
 * separately is not enough, because viewers add the values up, for example to compute the width of
 * a parent frame in a flame graph.
 *
 * If the total is too large, the largest values are clamped to a common ceiling so that the total
 * equals {@link LARGEST}. Smaller values are more likely to be real measurements and are left
 * unchanged.
 */
export function clampTotal(column: ExactColumn): Clamped {
  // Fast path: nearly all totals are so far below the limit that an approximate floating-point sum
  // is enough to rule out overflow.
  if (roughTotal(column) < 2 ** 62) return { column, isClamped: false };
  const values = Array.from(column.low, (_, index) => exactToBigInt(column, index));
  const total = values.reduce((sum, value) => sum + value, 0n);
  if (total < LARGEST) return { column, isClamped: false };
  return { column: total > LARGEST ? clampLargest(values) : column, isClamped: true };
}

function roughTotal({ low, high }: ExactColumn): number {
  let total = 0;
  for (let i = 0; i < low.length; i++) total += low[i]!;
  if (high) for (let i = 0; i < high.length; i++) total += high[i]! * WORD;
  return total;
}

/**
 * Clamps the largest values so that the total equals {@link LARGEST}. We treat that total as a
 * budget and visit the values from smallest to largest, limiting each value to an equal share of
 * the remaining budget.
 */
function clampLargest(values: readonly bigint[]): ExactColumn {
  const ascending = Uint32Array.from(values.keys()).sort((a, b) => Number(values[a]! - values[b]!));
  const clamped = new ExactSums(values.length);
  let left = LARGEST;
  for (const [position, index] of ascending.entries()) {
    const share = left / BigInt(values.length - position);
    const value = values[index]! < share ? values[index]! : share;
    clamped.add(index, Number(value % BigInt(WORD)), Number(value / BigInt(WORD)));
    left -= value;
  }
  return clamped;
}
