import { type Memory } from "@hearth/columns";

/** With fewer samples than this, we use insertion sort instead of radix sort. */
const MIN_RADIX_SORT_COUNT = 24;
const DIGIT_BITS = 8;
const DIGITS = 1 << DIGIT_BITS;

/**
 * Sorts a row's samples by stack trace index. We use radix sort because the indexes are small
 * integers, and because a comparison sort would take a third of the total merge time. The scratch
 * buffers are reused between rows, and grow to fit the largest row.
 */
export class SampleOrder {
  readonly #memory: Memory;
  readonly #starts: Uint32Array;
  #order: Uint32Array;
  #spare: Uint32Array;
  /** The length of the previous result. */
  #count = 0;

  constructor(memory: Memory) {
    this.#memory = memory;
    this.#starts = memory.uint32(DIGITS + 1);
    this.#order = memory.uint32(0);
    this.#spare = memory.uint32(0);
  }

  /** Returns the indexes of `numbers`, stably sorted by value, valid until the next call. */
  of(numbers: Uint32Array): Uint32Array {
    const count = numbers.length;
    // The rows of a profile often have the same stack traces, and so the same order.
    if (count === this.#count && isInOrder(numbers, this.#order)) return this.#order.subarray(0, count);
    this.#count = count;
    if (this.#order.length < count) {
      this.#order = this.#memory.uint32(count * 2);
      this.#spare = this.#memory.uint32(count * 2);
    }
    if (count < MIN_RADIX_SORT_COUNT) return sortByInsertion(this.#order, numbers);
    let max = 0;
    for (let i = 0; i < count; i++) {
      this.#order[i] = i;
      if (numbers[i]! > max) max = numbers[i]!;
    }
    if (isInOrder(numbers, this.#order)) return this.#order.subarray(0, count);
    for (let shift = 0; shift < 32 && max >>> shift > 0; shift += DIGIT_BITS)
      this.#sortByDigit(numbers, shift);
    return this.#order.subarray(0, count);
  }

  #sortByDigit(numbers: Uint32Array, shift: number): void {
    const starts = this.#starts.fill(0);
    const from = this.#order;
    const to = this.#spare;
    for (let i = 0; i < numbers.length; i++) starts[((numbers[i]! >>> shift) & (DIGITS - 1)) + 1]!++;
    for (let digit = 0; digit < DIGITS; digit++) starts[digit + 1]! += starts[digit]!;
    for (let i = 0; i < numbers.length; i++) {
      const position = from[i]!;
      to[starts[(numbers[position]! >>> shift) & (DIGITS - 1)]!++] = position;
    }
    this.#order = to;
    this.#spare = from;
  }
}

/** Returns whether `order` is what a stable sort of `numbers` would give. */
function isInOrder(numbers: Uint32Array, order: Uint32Array): boolean {
  for (let i = 1; i < numbers.length; i++) {
    const step = numbers[order[i]!]! - numbers[order[i - 1]!]!;
    if (step < 0 || (step === 0 && order[i]! < order[i - 1]!)) return false;
  }
  return true;
}

function sortByInsertion(order: Uint32Array, numbers: Uint32Array): Uint32Array {
  for (let i = 0; i < numbers.length; i++) {
    let to = i;
    for (; to > 0 && numbers[order[to - 1]!]! > numbers[i]!; to--) order[to] = order[to - 1]!;
    order[to] = i;
  }
  return order.subarray(0, numbers.length);
}
