import { grown, heap, type Memory } from "@hearth/columns";
import { hashPair } from "./hash.ts";

/**
 * A tree in which stacks that start with the same frames share nodes. Nodes are numbered in the
 * order in which they are added, and node 0 is the root.
 *
 * Most nodes have only one child, so we keep each node's first child out of the hash table. This
 * makes the table many times smaller, and following a chain of calls reads memory in order.
 */
export class PrefixTree {
  parent: Uint32Array;
  frame: Uint32Array;
  count = 1;
  readonly #memory: Memory;
  #firstChild: Uint32Array;
  /**
   * A hash table of the nodes that are not the first child of their parent, keyed by parent and
   * frame. It is kept at most half full, and 0 marks a free slot.
   */
  #branches: Uint32Array;
  #branchCount = 0;

  constructor(expectedCount = 256, memory: Memory = heap) {
    this.#memory = memory;
    this.parent = memory.uint32(expectedCount);
    this.frame = memory.uint32(expectedCount);
    this.#firstChild = memory.uint32(expectedCount);
    this.#branches = memory.uint32(1 << Math.max(7, 31 - Math.clz32(expectedCount >> 1)));
  }

  /** Returns the node for a call from `parent` to `frame`, adding the node first if it is new. */
  child(parent: number, frame: number): number {
    const first = this.#firstChild[parent]!;
    if (first === 0) return this.add(parent, frame);
    return this.frame[first] === frame ? first : this.#branch(parent, frame);
  }

  /** Like {@link child}, but returns 0 instead of adding a node. */
  find(parent: number, frame: number): number {
    const first = this.#firstChild[parent]!;
    return first === 0 || this.frame[first] === frame ? first : this.#branches[this.#slotOf(parent, frame)]!;
  }

  hasChildren(node: number): boolean {
    return this.#firstChild[node] !== 0;
  }

  #branch(parent: number, frame: number): number {
    const slots = this.#branches;
    const at = this.#slotOf(parent, frame);
    if (slots[at] !== 0) return slots[at]!;
    const node = (slots[at] = this.add(parent, frame));
    if (++this.#branchCount * 2 >= slots.length) this.#growBranches();
    return node;
  }

  /** Returns the slot that holds a branch, or else the free one in which it belongs. */
  #slotOf(parent: number, frame: number): number {
    const slots = this.#branches;
    const mask = slots.length - 1;
    for (let at = hashPair(parent, frame) & mask; ; at = (at + 1) & mask) {
      const node = slots[at]!;
      if (node === 0 || (this.parent[node] === parent && this.frame[node] === frame)) return at;
    }
  }

  #growBranches(): void {
    const { parent, frame, count } = this;
    const firstChild = this.#firstChild;
    const slots = (this.#branches = this.#memory.uint32(this.#branches.length * 2));
    const mask = slots.length - 1;
    for (let node = 1; node < count; node++) {
      if (firstChild[parent[node]!] === node) continue;
      let at = hashPair(parent[node]!, frame[node]!) & mask;
      while (slots[at] !== 0) at = (at + 1) & mask;
      slots[at] = node;
    }
  }

  /** Adds a node without looking for an equal one. {@link child} may not find it later. */
  add(parent: number, frame: number): number {
    const node = this.count++;
    if (node === this.parent.length) {
      this.parent = grown(this.parent, node + 1, this.#memory);
      this.frame = grown(this.frame, node + 1, this.#memory);
      this.#firstChild = grown(this.#firstChild, node + 1, this.#memory);
    }
    this.parent[node] = parent;
    this.frame[node] = frame;
    this.#firstChild[parent] ||= node;
    return node;
  }
}
