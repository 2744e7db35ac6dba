import { heap, type Memory } from "@hearth/columns";

/** The bits that each pass of the radix sort handles. A 32-bit word takes three passes. */
const DIGIT_BITS = 11;
const DIGITS = 1 << DIGIT_BITS;

/**
 * Returns the indexes of the given 64-bit addresses, sorted by ascending address. The sort is
 * stable, and index 0 always stays first.
 *
 * @param low - the lower 32 bits of each address.
 * @param high - the upper 32 bits of each address.
 * @remarks We use a radix sort, which runs in linear time and needs no comparator. With a
 *   comparison sort, most of the time needed to write a small block would be spent in the
 *   comparator.
 */
export function orderByAddress(low: Uint32Array, high: Uint32Array, memory: Memory = heap): Uint32Array {
  let order = memory.uint32(Math.max(0, low.length - 1));
  for (let i = 0; i < order.length; i++) order[i] = i + 1;
  let spare = memory.uint32(order.length);
  const starts = memory.uint32(DIGITS + 1);
  for (const half of [low, high]) {
    for (let shift = 0; shift < 32; shift += DIGIT_BITS) {
      if (!sortByDigit({ from: order, to: spare, starts }, half, shift)) continue;
      [order, spare] = [spare, order];
    }
  }
  const whole = memory.uint32(low.length);
  whole.set(order, low.length - order.length);
  return whole;
}

interface SortPass {
  readonly from: Uint32Array;
  readonly to: Uint32Array;
  /** Scratch space that tracks the next output position for each digit value. */
  readonly starts: Uint32Array;
}

/**
 * Runs one pass of the radix sort, ordering the entries by the digit at bit offset `shift`. If all
 * entries have the same digit, it returns false and leaves `to` untouched.
 */
function sortByDigit({ from, to, starts }: SortPass, keys: Uint32Array, shift: number): boolean {
  starts.fill(0);
  for (let i = 0; i < from.length; i++) starts[((keys[from[i]!]! >>> shift) & (DIGITS - 1)) + 1]!++;
  for (let digit = 0; digit < DIGITS; digit++) {
    if (starts[digit + 1] === from.length) return false;
    starts[digit + 1]! += starts[digit]!;
  }
  for (let i = 0; i < from.length; i++) {
    const entry = from[i]!;
    to[starts[(keys[entry]! >>> shift) & (DIGITS - 1)]!++] = entry;
  }
  return true;
}
