/**
 * An incrementally maintained digest of the metastore's state.
 *
 * Each element of the state, such as a block row or a compaction job, has a hash,
 * and the digest is the sum of those hashes. Adding an element adds its hash, and removing the
 * element subtracts it. As a result, the cost of an update is proportional to the size of the
 * change, and the digest depends only on the current elements, not on their history.
 *
 * The digest consists of two independent 32-bit lanes. That is enough to detect accidental
 * differences, but it does not protect against deliberate collisions. Derived data, such as bounds,
 * counts and sort order, is not hashed.
 *
 * If you change what is hashed, increase `STATE_VERSION` so that old and new nodes do not compare
 * their digests.
 */

/** The multipliers of MurmurHash3: `C1` and `C2` for the high word, `D1` and `D2` for the low. */
const C1 = 0xcc9e_2d51;
const C2 = 0x1b87_3593;
const D1 = 0x239b_961b;
const D2 = 0xab0e_9789;

/** A 64-bit hash, stored as two 32-bit words. */
export interface HashWords {
  readonly high: number;
  readonly low: number;
}

/**
 * A reusable hasher for elements of the state. To hash an element, call {@link begin}, add the
 * element's fields, call {@link end}, and read the result from {@link high} and {@link low}. Each
 * half is a 32-bit MurmurHash3 (Appleby 2011), with different multipliers for `low`.
 */
export class ElementHash implements HashWords {
  high = 0;
  low = 0;

  /**
   * Starts hashing a new element.
   *
   * @param type - a tag that makes elements of different types hash differently even if their
   *   fields are equal.
   */
  begin(type: number): this {
    this.high = 0x9747_b28c;
    this.low = 0x5bd1_e995;
    return this.word(type);
  }

  /** Adds the low 32 bits of `value` to the hash. */
  word(value: number): this {
    this.high = mixHigh(this.high, value);
    this.low = mixLow(this.low, value);
    return this;
  }

  /** Adds an integer in the range `0 <= value < 2^53` to the hash. */
  integer(value: number): this {
    return this.word(value).word(Math.floor(value / 2 ** 32));
  }

  bytes(value: Uint8Array): this {
    const { length } = value;
    const whole = length & ~3;
    let { high, low } = this;
    for (let i = 0; i < whole; i += 4) {
      const word = value[i]! | (value[i + 1]! << 8) | (value[i + 2]! << 16) | (value[i + 3]! << 24);
      high = mixHigh(high, word);
      low = mixLow(low, word);
    }
    this.high = high;
    this.low = low;
    let rest = 0;
    for (let i = length - 1; i >= whole; i--) rest = (rest << 8) | value[i]!;
    return this.word(rest).word(length);
  }

  /** Adds a string to the hash, as UTF-16 code units. */
  text(value: string): this {
    const { length } = value;
    let { high, low } = this;
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i);
      high = mixHigh(high, unit);
      low = mixLow(low, unit);
    }
    this.high = high;
    this.low = low;
    return this.word(length);
  }

  words({ high, low }: HashWords): this {
    return this.word(high).word(low);
  }

  end(): this {
    this.high = avalanche(this.high);
    this.low = avalanche(this.low);
    return this;
  }
}

/** A running sum of element hashes. The high and low words are summed independently. */
export class DigestSum implements HashWords {
  #high = 0;
  #low = 0;

  get high(): number {
    return this.#high;
  }

  get low(): number {
    return this.#low;
  }

  add(element: HashWords): void {
    this.#high = (this.#high + element.high) | 0;
    this.#low = (this.#low + element.low) | 0;
  }

  subtract(element: HashWords): void {
    this.#high = (this.#high - element.high) | 0;
    this.#low = (this.#low - element.low) | 0;
  }

  /** Formats the digest as 16 hexadecimal digits. */
  toString(): string {
    return hex(this.#high) + hex(this.#low);
  }
}

/** The type tags that are mixed into each element's hash. */
export const ELEMENT = {
  stamp: 1,
  partition: 3,
  descriptor: 6,
  lastIngest: 7,
  row: 8,
  compaction: 9,
  job: 10,
  blockNote: 11,
  tombstone: 12,
  orphanWatch: 13,
  orphanCandidate: 14,
  deletions: 16,
  deletion: 17,
  ownerClaim: 18,
  watermark: 19,
  leftOutBlock: 24,
} as const;

function mixHigh(hash: number, word: number): number {
  const k = Math.imul(word, C1);
  const h = hash ^ Math.imul((k << 15) | (k >>> 17), C2);
  return (Math.imul((h << 13) | (h >>> 19), 5) + 0xe654_6b64) | 0;
}

function mixLow(hash: number, word: number): number {
  const k = Math.imul(word, D1);
  const h = hash ^ Math.imul((k << 16) | (k >>> 16), D2);
  return (Math.imul((h << 17) | (h >>> 15), 5) + 0x561c_cd1b) | 0;
}

function avalanche(hash: number): number {
  let h = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2_ae35);
  return h ^ (h >>> 16);
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
