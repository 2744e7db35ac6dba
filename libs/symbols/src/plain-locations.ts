import type { Memory } from "@hearth/columns";
import { finish, mix } from "./hash.ts";

/**
 * The number of 32-bit words in a slot. The layout is `[function, line, mapping, id + 1]`. We add 1
 * to the location's ID so that 0 can mark a free slot.
 */
const WIDTH = 4;

/**
 * A hash table specialized for "plain" locations. A location is plain if it has exactly one line,
 * has no address, and is not folded. Nearly all locations in symbolized profiles are plain. Such a
 * location fits entirely in its slot, so a lookup touches only one place in memory.
 */
export class PlainLocations {
  readonly #memory: Memory;
  /** The slots of the hash table, which is kept at most half full. */
  #slots: Int32Array;
  #count = 0;

  constructor(expectedCount: number, memory: Memory) {
    let size = 32;
    while (size < expectedCount * 2) size *= 2;
    this.#memory = memory;
    this.#slots = memory.int32(size * WIDTH);
  }

  /**
   * The raw slots. They are exposed so that hot loops can probe the table directly, using {@link
   * firstPlainSlot} and {@link nextPlainSlot}.
   */
  get slots(): Int32Array {
    return this.#slots;
  }

  /** Returns the ID of the location, or -1 if it is not in the table. */
  find(functionIndex: number, line: number, mapping: number): number {
    const slots = this.#slots;
    let at = firstPlainSlot(slots, functionIndex, line);
    for (; slots[at + 3] !== 0; at = nextPlainSlot(slots, at)) {
      const isEqual =
        slots[at] === (functionIndex | 0) && slots[at + 1] === line && slots[at + 2] === (mapping | 0);
      if (isEqual) break;
    }
    return slots[at + 3]! - 1;
  }

  /** Adds a location, which must not be in the table yet. */
  add(functionIndex: number, line: number, mapping: number, id: number): void {
    if (++this.#count * 2 * WIDTH > this.#slots.length) this.#grow();
    place(this.#slots, functionIndex, line, mapping, id + 1);
  }

  #grow(): void {
    const before = this.#slots;
    this.#slots = this.#memory.int32(before.length * 2);
    for (let at = 0; at < before.length; at += WIDTH) {
      const entry = before[at + 3]!;
      if (entry !== 0) place(this.#slots, before[at]!, before[at + 1]!, before[at + 2]!, entry);
    }
  }
}

/**
 * Returns the offset of the first slot to probe for a location. The hash ignores the location's
 * mapping, because there are only a few distinct mappings.
 */
export function firstPlainSlot(slots: Int32Array, functionIndex: number, line: number): number {
  const hash = finish(mix(mix(0, functionIndex), line));
  return (hash << 2) & (slots.length - 1);
}

/** Returns the offset of the slot after `at`, wrapping around at the end of the table. */
export function nextPlainSlot(slots: Int32Array, at: number): number {
  return (at + WIDTH) & (slots.length - 1);
}

function place(slots: Int32Array, functionIndex: number, line: number, mapping: number, entry: number): void {
  let at = firstPlainSlot(slots, functionIndex, line);
  while (slots[at + 3] !== 0) at = nextPlainSlot(slots, at);
  slots[at] = functionIndex;
  slots[at + 1] = line;
  slots[at + 2] = mapping;
  slots[at + 3] = entry;
}
