import { grown, type Memory } from "@hearth/columns";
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
  /** Maps each location number in the tree to its index in the profile. Entry 0 is empty. */
  readonly #used: Uint32Array;
  #usedCount = 1;
  /**
   * The locations and nodes of the previous stack, root first. Consecutive stacks tend to have the
   * same callers, and comparing them is cheaper than looking them up.
   */
  #path = new Uint32Array(0);
  #pathNodes = new Uint32Array(0);
  #pathDepth = 0;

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
    const depth = end - start;
    if (depth > this.#path.length) this.#growPath(depth);
    const path = this.#path;
    const pathNodes = this.#pathNodes;
    const maxShared = Math.min(depth, this.#pathDepth);
    let level = 0;
    while (level < maxShared && path[level] === locations[end - 1 - level]) level++;
    let node = level === 0 ? 0 : pathNodes[level - 1]!;
    for (; level < depth; level++) {
      const location = (path[level] = locations[end - 1 - level]!);
      const number = numbers[location]! || this.#numberLocation(location, canonical);
      node = pathNodes[level] = this.#nodes.child(node, number);
    }
    this.#pathDepth = depth;
    return node;
  }

  /** Maps each location number in the tree to its index in the profile. Entry 0 is empty. */
  get usedLocations(): Uint32Array {
    return this.#used.subarray(0, this.#usedCount);
  }

  /** Returns a view of the tree, valid until the next stack trace is added. */
  view(): StacktraceColumns {
    const { count, parent, frame } = this.#nodes;
    return { parent: parent.subarray(0, count), location: frame.subarray(0, count) };
  }

  #growPath(depth: number): void {
    this.#path = grown(this.#path, depth);
    this.#pathNodes = grown(this.#pathNodes, depth);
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
