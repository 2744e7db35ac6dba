import { heap, type Memory } from "@hearth/arena";

/**
 * The part of an open-addressing hash table that all interners share: it maps a hash to candidate
 * ids. The caller stores the values and compares them. Ids are consecutive, starting at 0. The
 * table stores each hash next to its id, so a lookup reads only one place in memory before the
 * caller compares values.
 */
export class SlotTable {
  /** See {@link slots}. At most half of the slots are in use. */
  #slots: Int32Array;
  readonly #memory: Memory;
  #count = 0;
  /** Slot of the last id that was found. */
  #cursor = 0;

  /** @param memory - allocator for the table. */
  constructor(expectedCount = 16, memory: Memory = heap) {
    let size = 32;
    while (size < expectedCount * 2) size *= 2;
    this.#memory = memory;
    this.#slots = memory.int32(size * 2);
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Pairs of a hash and its id + 1, which is 0 in a free slot. For loops that probe the table
   * themselves, starting at `2 * hash`.
   */
  get slots(): Int32Array {
    return this.#slots;
  }

  /** Returns the id with this hash for which `equals` returns true, or -1. */
  find(hash: number, equals: (id: number) => boolean): number {
    let id = this.firstWith(hash);
    while (id >= 0 && !equals(id)) id = this.nextWith(hash);
    return id;
  }

  /** Returns the first id with this hash, or -1. For hot loops that compare without a callback. */
  firstWith(hash: number): number {
    return this.#probe(hash, hash << 1);
  }

  /** Continues a search that {@link firstWith} began. Returns the next id with this hash, or -1. */
  nextWith(hash: number): number {
    return this.#probe(hash, this.#cursor + 2);
  }

  /** Adds an entry for a value that {@link find} did not find, and returns its id. */
  add(hash: number): number {
    const id = this.#count;
    this.put(hash, id);
    return id;
  }

  /**
   * Adds an id that the caller chooses. A table that uses this method cannot use {@link add};
   * {@link count} remains the number of entries.
   */
  put(hash: number, id: number): void {
    if (++this.#count * 4 > this.#slots.length) this.#slots = doubledSlots(this.#slots, this.#memory);
    placeSlot(this.#slots, hash, id + 1);
  }

  #probe(hash: number, from: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = from & mask; ; at = (at + 2) & mask) {
      const entry = slots[at + 1]!;
      if (entry === 0) return -1;
      if (slots[at] !== hash) continue;
      this.#cursor = at;
      return entry - 1;
    }
  }
}

/** Writes an entry (id + 1) to the first free slot for its hash. The entry must not exist yet. */
export function placeSlot(slots: Int32Array, hash: number, entry: number): void {
  const mask = slots.length - 1;
  let at = (hash << 1) & mask;
  while (slots[at + 1] !== 0) at = (at + 2) & mask;
  slots[at] = hash;
  slots[at + 1] = entry;
}

/** Returns a table with twice as many slots and the same entries. */
export function doubledSlots(slots: Int32Array, memory: Memory): Int32Array {
  const doubled = memory.int32(slots.length * 2);
  for (let at = 0; at < slots.length; at += 2) {
    if (slots[at + 1] !== 0) placeSlot(doubled, slots[at]!, slots[at + 1]!);
  }
  return doubled;
}
