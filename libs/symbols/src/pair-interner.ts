import { grown, heap, type Memory } from "@hearth/columns";
import { hashPair } from "./hash.ts";

/**
 * Assigns a sequential ID to each distinct pair of 32-bit numbers. For example, it deduplicates
 * tree nodes, which are (parent, name) pairs.
 */
export class PairInterner {
  first: Uint32Array;
  second: Uint32Array;
  readonly #memory: Memory;
  /**
   * The hash table, which is kept at most half full. Each slot holds two words: the pair's second
   * element, and the pair's ID plus 1. We add 1 so that 0 can mark a free slot.
   */
  #slots: Uint32Array;
  #count = 0;

  constructor(expectedCount = 64, memory: Memory = heap) {
    let size = 128;
    while (size < expectedCount * 2) size *= 2;
    this.#memory = memory;
    this.#slots = memory.uint32(size * 2);
    this.first = memory.uint32(size >> 1);
    this.second = memory.uint32(size >> 1);
  }

  get count(): number {
    return this.#count;
  }

  /** Returns the ID of the pair, adding the pair first if it is new. */
  intern(first: number, second: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = (hashPair(first, second) << 1) & mask;
    for (let entry = slots[at + 1]!; entry !== 0; entry = slots[at + 1]!) {
      if (slots[at] === second && this.first[entry - 1] === first) return entry - 1;
      at = (at + 2) & mask;
    }
    const id = this.#count++;
    if (id === this.first.length) {
      this.first = grown(this.first, id + 1, this.#memory);
      this.second = grown(this.second, id + 1, this.#memory);
    }
    this.first[id] = first;
    this.second[id] = second;
    slots[at] = second;
    slots[at + 1] = id + 1;
    if (this.#count * 4 > slots.length) this.#grow();
    return id;
  }

  /** Returns the ID of the pair, or -1 if it has not been added. */
  find(first: number, second: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = (hashPair(first, second) << 1) & mask; ; at = (at + 2) & mask) {
      const id = slots[at + 1]! - 1;
      if (id < 0 || (slots[at] === second && this.first[id] === first)) return id;
    }
  }

  #grow(): void {
    const slots = this.#memory.uint32(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let id = 0; id < this.#count; id++) {
      let at = (hashPair(this.first[id]!, this.second[id]!) << 1) & mask;
      while (slots[at + 1] !== 0) at = (at + 2) & mask;
      slots[at] = this.second[id]!;
      slots[at + 1] = id + 1;
    }
    this.#slots = slots;
  }
}
