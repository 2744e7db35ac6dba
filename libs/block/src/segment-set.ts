/**
 * A set of segment IDs that stays small. A writer numbers the segments of a shard consecutively, in
 * the last digits of their IDs, so the set can be written as ranges, like a GTID set in MySQL:
 *
 *     01JGH5YDC160REPAD2VN:0-199:204,01JGH57K3M0Q9XW2B8TE:17
 *
 * Each group starts with what its IDs have in common: the first 6 digits of their time, and the
 * first 14 of their random part. The numbers after it are the values of the last two digits. Any
 * other ULID can be a member too, but takes a group of its own.
 */
import { DataLossError } from "@hearth/errors";
import { base32Value } from "@hearth/runtime";

const GROUP_PATTERN = /^[0-9A-Z]{20}(?::\d{1,4}(?:-\d{1,4})?)+$/;

export class SegmentSet {
  /** Maps the common digits of each group to a bitmap of its numbers. */
  readonly #groups = new Map<string, bigint>();

  static of(ids: Iterable<string>): SegmentSet {
    const set = new SegmentSet();
    for (const id of ids)
      set.#set(id.slice(0, 6) + id.slice(10, 24), 1n << BigInt(base32Value(id.slice(24))));
    return set;
  }

  /** @throws {DataLossError} if `text` is not the result of {@link toString}. */
  static parse(text: string): SegmentSet {
    const set = new SegmentSet();
    for (const group of text.split(",")) {
      if (!GROUP_PATTERN.test(group)) throw new DataLossError("block: the set of segments is corrupt");
      const [common = "", ...ranges] = group.split(":");
      for (const range of ranges) {
        const [first = 0n, last = first] = range.split("-").map(BigInt);
        set.#set(common, (2n << last) - (1n << first));
      }
    }
    return set;
  }

  add(other: SegmentSet): this {
    for (const [common, bits] of other.#groups) this.#set(common, bits);
    return this;
  }

  contains(other: SegmentSet): boolean {
    return [...other.#groups].every(([common, bits]) => (this.#bitsOf(common) & bits) === bits);
  }

  overlaps(other: SegmentSet): boolean {
    return [...other.#groups].some(([common, bits]) => (this.#bitsOf(common) & bits) !== 0n);
  }

  /** Equal sets have the same text. */
  toString(): string {
    return Array.from(this.#groups, ([common, bits]) => [common, ...rangesOf(bits)].join(":"))
      .sort()
      .join();
  }

  #bitsOf(common: string): bigint {
    return this.#groups.get(common) ?? 0n;
  }

  #set(common: string, bits: bigint): void {
    this.#groups.set(common, this.#bitsOf(common) | bits);
  }
}

function rangesOf(bits: bigint): string[] {
  const digits = bits.toString(2);
  const descending = Array.from(digits.matchAll(/1+/g), ({ 0: ones, index }) => {
    const last = digits.length - 1 - index;
    return ones.length === 1 ? `${last}` : `${last - ones.length + 1}-${last}`;
  });
  return descending.reverse();
}
