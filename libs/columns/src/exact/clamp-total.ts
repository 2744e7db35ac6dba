import { ExactSums, exactToBigInt, LARGEST, WORD, type ExactColumn } from "./exact-column.ts";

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
