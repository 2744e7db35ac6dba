import { heap, type Memory } from "@hearth/columns";

/**
 * An open-addressing hash table on which interners are built. It only maps a hash to candidate IDs,
 * and leaves storing and comparing the values to the caller. IDs are consecutive, starting at 0.
 * Each hash is stored next to its ID, so finding a candidate touches only one place in memory.
 */
export class SlotTable {
  /** The table is kept at most half full. See {@link slots} for the layout. */
  #slots: Int32Array;
  readonly #memory: Memory;
  #count = 0;
  /** The offset of the slot that matched most recently. {@link nextWith} continues from there. */
  #cursor = 0;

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
   * The raw slots, exposed so that hot loops can probe the table directly. Each slot has two words:
   * a hash, and the ID plus 1 (or 0 if the slot is free). Probing starts at offset `2 * hash`,
   * modulo the length of the array.
   */
  get slots(): Int32Array {
    return this.#slots;
  }

  /** Returns the first ID that has this hash and satisfies `equals`, or -1. */
  find(hash: number, equals: (id: number) => boolean): number {
    let id = this.firstWith(hash);
    while (id >= 0 && !equals(id)) id = this.nextWith(hash);
    return id;
  }

  /**
   * Returns the first ID with this hash, or -1 if there is none. Hot loops use this method instead
   * of {@link find} to avoid the cost of a callback.
   */
  firstWith(hash: number): number {
    return this.#probe(hash, hash << 1);
  }

  /** Continues a search started by {@link firstWith}. Returns -1 if there are no more IDs. */
  nextWith(hash: number): number {
    return this.#probe(hash, this.#cursor + 2);
  }

  /** Adds an entry and returns its ID. The value must not be in the table yet. */
  add(hash: number): number {
    const id = this.#count;
    this.put(hash, id);
    return id;
  }

  /**
   * Adds an entry with an ID chosen by the caller. Do not mix this method with {@link add}, which
   * uses the current {@link count} as the next ID.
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

/**
 * Stores `entry` in the first free slot for `hash`. An entry is encoded as `id + 1`, and must not
 * be in the table yet.
 */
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
