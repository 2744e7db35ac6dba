import { grown, heap, type Memory } from "@hearth/arena";
import { PairInterner } from "./pair-interner.ts";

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
  /** The (parent, frame) pairs of all nodes that are not the first child of their parent. */
  readonly #branches: PairInterner;
  #nodeOfBranch: Uint32Array;

  /** Creates a tree with room for `expectedCount` nodes, allocated from `memory`. */
  constructor(expectedCount = 256, memory: Memory = heap) {
    this.#memory = memory;
    this.parent = memory.uint32(expectedCount);
    this.frame = memory.uint32(expectedCount);
    this.#firstChild = memory.uint32(expectedCount);
    this.#branches = new PairInterner(expectedCount >> 3, memory);
    this.#nodeOfBranch = memory.uint32(expectedCount >> 3);
  }

  /** Returns the node for a call from `parent` to `frame`, adding the node first if it is new. */
  child(parent: number, frame: number): number {
    const first = this.#firstChild[parent]!;
    if (first === 0) return this.#add(parent, frame);
    if (this.frame[first] === frame) return first;
    const branch = this.#branches.intern(parent, frame);
    if (branch === this.#nodeOfBranch.length)
      this.#nodeOfBranch = grown(this.#nodeOfBranch, branch + 1, this.#memory);
    return (this.#nodeOfBranch[branch] ||= this.#add(parent, frame));
  }

  #add(parent: number, frame: number): number {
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
