import { grown, type Memory } from "@hearth/columns";
import { finish, mix, SlotTable } from "@hearth/symbols";
import type { RowColumns } from "./profile-columns.ts";

/** The number of 32-bit words in a profile ID. */
const ID_WORDS = 4;

/**
 * Tracks the rows that a merge keeps after dropping duplicates from retried pushes, in the order
 * they were added. For each row, it stores the key (series, time and profile ID) and where to find
 * the row in the inputs.
 */
export class KeptRows {
  readonly #memory: Memory;
  readonly #identities: SlotTable;
  #source: Uint32Array;
  #row: Uint32Array;
  #series: Uint32Array;
  #timeMs: Float64Array;
  #timeRestNanos: Uint32Array;
  /**
   * The profile IDs as 32-bit words. We read the words in big-endian order, so that comparing IDs
   * word by word gives the same result as comparing them byte by byte.
   */
  #idWords: Uint32Array;

  /** Creates an empty table that allocates its columns from `memory`. */
  constructor(memory: Memory) {
    this.#memory = memory;
    this.#identities = new SlotTable(16, memory);
    this.#source = memory.uint32(16);
    this.#row = memory.uint32(16);
    this.#series = memory.uint32(16);
    this.#timeMs = memory.float64(16);
    this.#timeRestNanos = memory.uint32(16);
    this.#idWords = memory.uint32(16 * ID_WORDS);
  }

  get count(): number {
    return this.#identities.count;
  }

  /** For each row, the index of the merge input that it came from. */
  get source(): Uint32Array {
    return this.#source;
  }

  /** For each row, its index within the merge input that it came from. */
  get row(): Uint32Array {
    return this.#row;
  }

  /** For each row, the series number that was passed to `add`. */
  get series(): Uint32Array {
    return this.#series;
  }

  /**
   * Adds a row, unless a row with the same series, time and profile ID is already present.
   *
   * @param at - which source the row comes from, its index within that source, and its series
   *   number.
   * @returns whether the row was added.
   */
  add(rows: RowColumns, at: { source: number; row: number; series: number }): boolean {
    const timeMs = rows.timeMs[at.row]!;
    const rest = rows.timeRestNanos[at.row]!;
    const id = rows.profileId;
    const word0 = wordAt(id, at.row * 16);
    const word1 = wordAt(id, at.row * 16 + 4);
    const word2 = wordAt(id, at.row * 16 + 8);
    const word3 = wordAt(id, at.row * 16 + 12);
    const hash = finish(mix(mix(mix(at.series, timeMs | 0), rest), word0));
    for (let found = this.#identities.firstWith(hash); found >= 0; found = this.#identities.nextWith(hash)) {
      const words = this.#idWords;
      const isDuplicate =
        this.#series[found] === at.series &&
        this.#timeMs[found] === timeMs &&
        this.#timeRestNanos[found] === rest &&
        words[found * ID_WORDS] === word0 &&
        words[found * ID_WORDS + 1] === word1 &&
        words[found * ID_WORDS + 2] === word2 &&
        words[found * ID_WORDS + 3] === word3;
      if (isDuplicate) return false;
    }
    const index = this.#identities.add(hash);
    this.#grow(index + 1);
    this.#source[index] = at.source;
    this.#row[index] = at.row;
    this.#series[index] = at.series;
    this.#timeMs[index] = timeMs;
    this.#timeRestNanos[index] = rest;
    this.#idWords[index * ID_WORDS] = word0;
    this.#idWords[index * ID_WORDS + 1] = word1;
    this.#idWords[index * ID_WORDS + 2] = word2;
    this.#idWords[index * ID_WORDS + 3] = word3;
    return true;
  }

  /**
   * Returns the indexes of all rows, sorted by series, then time, then profile ID.
   *
   * @param rank - maps each series number to its position in the sort order.
   */
  order(rank: Uint32Array): Uint32Array {
    const { order, starts } = this.#groupBySeries(rank);
    for (let place = 0; place < rank.length; place++)
      this.#sortByTime(order.subarray(starts[place], starts[place + 1]));
    return order;
  }

  #groupBySeries(rank: Uint32Array): { order: Uint32Array; starts: Uint32Array } {
    const starts = this.#memory.uint32(rank.length + 1);
    for (let i = 0; i < this.count; i++) starts[rank[this.#series[i]!]! + 1]!++;
    for (let place = 0; place < rank.length; place++) starts[place + 1]! += starts[place]!;
    const next = this.#memory.uint32(rank.length + 1);
    next.set(starts);
    const order = this.#memory.uint32(this.count);
    for (let i = 0; i < this.count; i++) order[next[rank[this.#series[i]!]!]!++] = i;
    return { order, starts };
  }

  /**
   * Sorts the rows of one series by time and profile ID. Where possible, we sort the timestamps
   * with the native numeric sort, which is faster than calling a comparator. The comparator is then
   * needed only for rows within the same millisecond.
   */
  #sortByTime(group: Uint32Array): void {
    const compare = (a: number, b: number): number => this.#compare(a, b);
    if (isSorted(group, compare)) return;
    const keys = this.#packTimes(group);
    if (!keys) {
      group.sort(compare);
      return;
    }
    const before = this.#memory.uint32(group.length);
    before.set(group);
    keys.sort();
    for (let i = 0; i < keys.length; i++) group[i] = before[keys[i]! % group.length]!;
    for (let start = 0, end = 1; end <= group.length; end++) {
      if (end < group.length && this.#timeMs[group[end]!] === this.#timeMs[group[start]!]) continue;
      if (end - start > 1) group.subarray(start, end).sort(compare);
      start = end;
    }
  }

  /**
   * Builds a numeric sort key for each row from its timestamp and its position in `group`. After
   * sorting, the position can be recovered as `key % group.length`. Returns undefined if a double
   * cannot represent the keys exactly.
   */
  #packTimes(group: Uint32Array): Float64Array | undefined {
    let min = Infinity;
    let max = -Infinity;
    for (let i = 0; i < group.length; i++) {
      const time = this.#timeMs[group[i]!]!;
      if (!Number.isSafeInteger(time)) return undefined;
      min = Math.min(min, time);
      max = Math.max(max, time);
    }
    if (!Number.isSafeInteger((max - min + 1) * group.length)) return undefined;
    const keys = this.#memory.float64(group.length);
    for (let i = 0; i < group.length; i++) keys[i] = (this.#timeMs[group[i]!]! - min) * group.length + i;
    return keys;
  }

  /** Compares two rows of the same series by time, then by profile ID. */
  #compare(a: number, b: number): number {
    const order = this.#timeMs[a]! - this.#timeMs[b]! || this.#timeRestNanos[a]! - this.#timeRestNanos[b]!;
    if (order !== 0) return order;
    for (let i = 0; i < ID_WORDS; i++) {
      const difference = this.#idWords[a * ID_WORDS + i]! - this.#idWords[b * ID_WORDS + i]!;
      if (difference !== 0) return difference;
    }
    return 0;
  }

  #grow(count: number): void {
    if (count <= this.#row.length) return;
    this.#source = grown(this.#source, count, this.#memory);
    this.#row = grown(this.#row, count, this.#memory);
    this.#series = grown(this.#series, count, this.#memory);
    this.#timeMs = grown(this.#timeMs, count, this.#memory);
    this.#timeRestNanos = grown(this.#timeRestNanos, count, this.#memory);
    this.#idWords = grown(this.#idWords, count * ID_WORDS, this.#memory);
  }
}

function wordAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}

function isSorted(group: Uint32Array, compare: (a: number, b: number) => number): boolean {
  for (let i = 1; i < group.length; i++) if (compare(group[i - 1]!, group[i]!) > 0) return false;
  return true;
}
