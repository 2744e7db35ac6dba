import type { ExactColumn } from "@hearth/columns";
import { PairInterner, StringInterner, type StringColumn } from "@hearth/symbols";

import { GrowableSums } from "./growable-sums.ts";
import { FOLDED, nameCount, treeTotals, type Tree } from "./tree.ts";

/** The index that {@link TreeBuilder.mergeUsedNodes} returns for a node that it skipped. */
export const NOT_IN_TREE = 0xffff_ffff;

/**
 * The placeholder stored as the root's parent. Nodes are keyed by (parent, name), so if the root's
 * parent were 0, the root would have the same key as its own unnamed child.
 */
const NO_PARENT = 0xffff_ffff;

/** The nodes of a {@link Tree}, without values. */
export interface TreeNodes {
  readonly names: StringColumn;
  readonly parent: Uint32Array;
  readonly name: Uint32Array;
}

/**
 * Builds the sum of several call trees. Names are looked up by their bytes, and nodes by their
 * (parent, name) pair. Both tables are stored in typed arrays, so no JavaScript string or object is
 * allocated per name or node.
 */
export class TreeBuilder {
  readonly #names = new StringInterner();
  readonly #nodes: PairInterner;
  readonly #self = new GrowableSums();

  constructor(expectedNodeCount = 64) {
    this.#nodes = new PairInterner(expectedNodeCount);
    this.#nodes.intern(NO_PARENT, 0);
  }

  /** Number of nodes, including the root. */
  get nodeCount(): number {
    return this.#nodes.count;
  }

  /** Interns a name and returns its index, which can be passed to {@link child}. */
  name(text: string): number {
    return this.#names.internString(text);
  }

  /** Returns the node with the given parent and name, adding it if necessary. */
  child(parent: number, name: number): number {
    return this.#nodes.intern(parent, name);
  }

  /**
   * Adds `high · 2^52 + low` to a node's self value. Requires `0 <= low < 2^52`. Values added to
   * the root node are ignored.
   */
  addSelf(node: number, low: number, high = 0): void {
    this.#self.add(node, low, high);
  }

  /**
   * Adds the nodes of another tree to this tree, without their values.
   *
   * @returns an array that maps each input node to its index in this tree.
   */
  mergeNodes(names: StringColumn, parent: Uint32Array, name: Uint32Array): Uint32Array {
    return this.#merge({ names, parent, name }, undefined);
  }

  /**
   * Like {@link mergeNodes}, but adds only the nodes flagged in `used` and their ancestors.
   *
   * @param used - one flag per node, nonzero if the node should be merged. The array is modified in
   *   place to flag the ancestors too.
   * @returns an array that maps each input node to its index in this tree, or to {@link
   *   NOT_IN_TREE} if the node was skipped.
   */
  mergeUsedNodes(nodes: TreeNodes, used: Uint8Array): Uint32Array {
    for (let node = nodes.parent.length - 1; node > 0; node--) {
      if (used[node] !== 0) used[nodes.parent[node]!] = 1;
    }
    return this.#merge(nodes, used);
  }

  /** Adds all stacks of `tree`. Nodes whose total is 0 are ignored. */
  addTree(tree: Tree): void {
    const { low, high } = tree.self;
    const used = new Uint8Array(low.length);
    for (let node = 1; node < low.length; node++) {
      used[node] = low[node] !== 0 || (high !== undefined && high[node] !== 0) ? 1 : 0;
    }
    const own = this.mergeUsedNodes(tree, used);
    for (let node = 1; node < low.length; node++) {
      if (used[node] !== 0) this.#self.add(own[node]!, low[node]!, high === undefined ? 0 : high[node]!);
    }
  }

  /**
   * Returns all nodes added so far. Their indexes match the indexes returned by {@link mergeNodes}
   * and {@link mergeUsedNodes}.
   */
  nodes(): TreeNodes {
    const count = this.#nodes.count;
    const parent = this.#nodes.first.slice(0, count);
    parent[0] = 0;
    return { names: this.#names.build(), parent, name: this.#nodes.second.slice(0, count) };
  }

  /**
   * Returns the tree accumulated so far. Unless `keepsZeros` is set, nodes with a total of 0 are
   * left out, and the remaining nodes may be renumbered. The builder can still be used afterward.
   */
  build({ keepsZeros = false }: { readonly keepsZeros?: boolean } = {}): Tree {
    const self = this.#self.build(this.#nodes.count);
    self.low[0] = 0;
    if (self.high) self.high[0] = 0;
    const tree = { ...this.nodes(), self };
    return keepsZeros ? tree : withoutZeros(tree);
  }

  #merge(nodes: TreeNodes, used: Uint8Array | undefined): Uint32Array {
    const { names, parent, name } = nodes;
    const ownNames = new Uint32Array(nameCount(names)).fill(NOT_IN_TREE);
    const own = new Uint32Array(parent.length);
    for (let node = 1; node < parent.length; node++) {
      if (used !== undefined && used[node] === 0) {
        own[node] = NOT_IN_TREE;
        continue;
      }
      own[node] = this.#nodes.intern(own[parent[node]!]!, this.#ownName(names, name[node]!, ownNames));
    }
    return own;
  }

  /** Translates a name index of another tree into one of this tree, cached in `ownNames`. */
  #ownName(names: StringColumn, name: number, ownNames: Uint32Array): number {
    if (name === FOLDED) return FOLDED;
    let own = ownNames[name]!;
    if (own === NOT_IN_TREE) {
      own = this.#names.intern(names.bytes, names.offsets[name]!, names.offsets[name + 1]!);
      ownNames[name] = own;
    }
    return own;
  }
}

function withoutZeros(tree: Tree): Tree {
  const totals = treeTotals(tree.parent, tree.self);
  const kept = nodesWithTotal(totals);
  if (kept.length === tree.parent.length) return tree;
  const moved = new Uint32Array(tree.parent.length);
  for (let node = 0; node < kept.length; node++) moved[kept[node]!] = node;
  const { low, high } = tree.self;
  return {
    names: tree.names,
    parent: kept.map((node) => moved[tree.parent[node]!]!),
    name: kept.map((node) => tree.name[node]!),
    self: {
      low: Float64Array.from(kept, (node) => low[node]!),
      high: high && Float64Array.from(kept, (node) => high[node]!),
    },
  };
}

/** Returns the indexes of the root and of all nodes with a nonzero total, in ascending order. */
function nodesWithTotal(totals: ExactColumn): Uint32Array {
  const { low, high } = totals;
  const kept = new Uint32Array(low.length);
  let count = 1;
  for (let node = 1; node < low.length; node++) {
    if (low[node] !== 0 || (high !== undefined && high[node] !== 0)) kept[count++] = node;
  }
  return kept.subarray(0, count);
}
