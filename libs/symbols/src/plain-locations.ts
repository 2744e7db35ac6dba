import type { Memory } from "@hearth/arena";
import { finish, mix } from "./hash.ts";

/**
 * A slot consists of four numbers: function, line, mapping, and the id plus 1. The last is 0 in a
 * free slot.
 */
const WIDTH = 4;

/**
 * Hash table of plain locations, which have exactly one line and no address, and are not folded. In
 * profiles with symbols, nearly all locations are plain. A slot contains all properties of a plain
 * location, so a lookup reads only one place in memory.
 */
export class PlainLocations {
  readonly #memory: Memory;
  /** At most half of the slots are in use. */
  #slots: Int32Array;
  #count = 0;

  /** @param memory - allocator for the table. */
  constructor(expectedCount: number, memory: Memory) {
    let size = 32;
    while (size < expectedCount * 2) size *= 2;
    this.#memory = memory;
    this.#slots = memory.int32(size * WIDTH);
  }

  /** For loops that probe the table themselves with {@link plainHome} and {@link nextPlain}. */
  get slots(): Int32Array {
    return this.#slots;
  }

  /** @returns the id, or -1 if the location does not exist. */
  find(functionIndex: number, line: number, mapping: number): number {
    const slots = this.#slots;
    let at = plainHome(slots, functionIndex, line);
    for (; slots[at + 3] !== 0; at = nextPlain(slots, at)) {
      const isEqual =
        slots[at] === (functionIndex | 0) && slots[at + 1] === line && slots[at + 2] === (mapping | 0);
      if (isEqual) break;
    }
    return slots[at + 3]! - 1;
  }

  /** Adds a location that {@link find} did not find. */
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
 * Returns the slot at which the search for a location starts. The hash leaves out the mapping,
 * because there are only a few mappings.
 */
export function plainHome(slots: Int32Array, functionIndex: number, line: number): number {
  const hash = finish(mix(mix(0, functionIndex), line));
  return (hash << 2) & (slots.length - 1);
}

/** Returns the next slot. */
export function nextPlain(slots: Int32Array, at: number): number {
  return (at + WIDTH) & (slots.length - 1);
}

function place(slots: Int32Array, functionIndex: number, line: number, mapping: number, entry: number): void {
  let at = plainHome(slots, functionIndex, line);
  while (slots[at + 3] !== 0) at = nextPlain(slots, at);
  slots[at] = functionIndex;
  slots[at + 1] = line;
  slots[at + 2] = mapping;
  slots[at + 3] = entry;
}
