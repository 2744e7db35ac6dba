import type { Memory } from "@hearth/arena";
import { PrefixTree, type StacktraceColumns } from "@hearth/symbols";

/**
 * A prefix tree of stack traces, in which stacks that begin with the same root frames share nodes.
 * The tree renumbers locations from 1, in order of first use.
 */
export class StackTree {
  readonly #nodes: PrefixTree;
  /**
   * Maps each location index in the profile to its number in the tree, or to 0 if the location has
   * not been used yet. Equal locations share a number.
   */
  readonly #locationNumber: Uint32Array;
  /**
   * Maps each location number in the tree back to its index in the profile. Entry 0 is the empty
   * location.
   */
  readonly #used: Uint32Array;
  #usedCount = 1;

  /**
   * Creates a tree that contains only the root.
   *
   * @param locationCount - the number of locations in the profile, including the empty location at
   *   index 0.
   */
  constructor(locationCount: number, memory: Memory) {
    this.#nodes = new PrefixTree(locationCount * 2, memory);
    this.#locationNumber = memory.uint32(locationCount);
    this.#used = memory.uint32(locationCount);
  }

  /**
   * Adds a stack trace to the tree.
   *
   * @param locations - an array that holds the stack's locations in the range `[start, end)`, leaf
   *   first.
   * @param canonical - maps each location to its canonical equivalent, so that duplicates share a
   *   node.
   * @returns the stack's leaf node, or 0 if the stack is empty.
   */
  insert(locations: Uint32Array, start: number, end: number, canonical: Uint32Array): number {
    const numbers = this.#locationNumber;
    let node = 0;
    for (let at = end - 1; at >= start; at--) {
      const location = locations[at]!;
      const number = numbers[location]! || this.#numberLocation(location, canonical);
      node = this.#nodes.child(node, number);
    }
    return node;
  }

  /**
   * Maps each location number in the tree back to its index in the profile. Entry 0 is the empty
   * location.
   */
  get usedLocations(): Uint32Array {
    return this.#used.subarray(0, this.#usedCount);
  }

  /** Returns a view of the tree, valid until the next stack trace is added. */
  view(): StacktraceColumns {
    const { count, parent, frame } = this.#nodes;
    return { parent: parent.subarray(0, count), location: frame.subarray(0, count) };
  }

  #numberLocation(location: number, canonical: Uint32Array): number {
    const first = canonical[location]!;
    let number = this.#locationNumber[first]!;
    if (number === 0) {
      number = this.#usedCount++;
      this.#used[number] = first;
      this.#locationNumber[first] = number;
    }
    this.#locationNumber[location] = number;
    return number;
  }
}
