const MAX_SLOT_BITS = 16;
/** Keeps stored results positive, so that 0 can mark a free slot. */
const RESULT_OFFSET = 2;

/**
 * A direct-mapped cache for a function of three 32-bit integers. A few IDs account for most lookups
 * in a recording, and a hit here is several times cheaper than a chain of hash table lookups.
 */
export class RecentIds {
  readonly #compute: (a: number, b: number, c: number) => number;
  readonly #shift: number;
  /** Four words per slot: the three arguments and the result plus `RESULT_OFFSET`. */
  readonly #slots: Int32Array;

  /** `compute` must return a 31-bit integer, or -1. */
  constructor(expectedCount: number, compute: (a: number, b: number, c: number) => number) {
    const bits = Math.min(MAX_SLOT_BITS, 33 - Math.clz32(expectedCount));
    this.#compute = compute;
    this.#shift = 32 - bits;
    this.#slots = new Int32Array(4 << bits);
  }

  get(a: number, b: number, c: number): number {
    const at = ((Math.imul(a ^ b, 0x9e37_79b1) + Math.imul(c, 0x85eb_ca6b)) >>> this.#shift) << 2;
    const slots = this.#slots;
    const cached = slots[at + 3]!;
    if (slots[at] === a && slots[at + 1] === b && slots[at + 2] === c && cached !== 0)
      return cached - RESULT_OFFSET;
    return this.#fill(at, a, b, c);
  }

  #fill(at: number, a: number, b: number, c: number): number {
    const result = this.#compute(a, b, c);
    const slots = this.#slots;
    slots[at] = a;
    slots[at + 1] = b;
    slots[at + 2] = c;
    slots[at + 3] = result + RESULT_OFFSET;
    return result;
  }
}
