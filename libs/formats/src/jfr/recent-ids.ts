const MAX_SLOT_BITS = 15;

/**
 * A direct-mapped cache for a function of three 32-bit integers. A few IDs account for most lookups
 * in a recording, and a hit here is several times cheaper than a chain of hash table lookups.
 */
export class RecentIds<T> {
  readonly #compute: (a: number, b: number, c: number) => T;
  readonly #shift: number;
  readonly #keys: Int32Array;
  readonly #values: (T | undefined)[];

  constructor(expectedCount: number, compute: (a: number, b: number, c: number) => T) {
    const bits = Math.min(MAX_SLOT_BITS, 33 - Math.clz32(expectedCount));
    this.#compute = compute;
    this.#shift = 32 - bits;
    this.#keys = new Int32Array(3 << bits);
    this.#values = Array<T | undefined>(1 << bits).fill(undefined);
  }

  get(a: number, b: number, c: number): T {
    const slot = (Math.imul(a ^ b, 0x9e37_79b1) + Math.imul(c, 0x85eb_ca6b)) >>> this.#shift;
    const keys = this.#keys;
    const at = 3 * slot;
    const cached = this.#values[slot];
    if (keys[at] === a && keys[at + 1] === b && keys[at + 2] === c && cached !== undefined) return cached;
    const value = this.#compute(a, b, c);
    keys[at] = a;
    keys[at + 1] = b;
    keys[at + 2] = c;
    return (this.#values[slot] = value);
  }
}
