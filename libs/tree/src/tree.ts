import { ExactSums, WORD, type ExactColumn } from "@hearth/columns";
import type { StringColumn } from "@hearth/symbols";

/**
 * A call tree of function names and exact values, stored in columns. Node 0 is a virtual root with
 * an empty name and a self value of 0. Every other node represents a function called by its parent.
 */
export interface Tree {
  /** The distinct function names. Index 0 is the empty string. */
  readonly names: StringColumn;
  /**
   * The index of each node's parent. Parents come before their children (`parent[i] < i`), except
   * that the root at index 0 is its own parent.
   */
  readonly parent: Uint32Array;
  /** Each node's name, as an index into `names` or {@link FOLDED}. Siblings never share one. */
  readonly name: Uint32Array;
  /** The self value of each node: what was measured in the function, excluding its callees. */
  readonly self: ExactColumn;
}

/**
 * The name index that marks a folded node. When a tree is truncated, the children removed from a
 * node are replaced by a single childless node, called a folded node. A folded node is displayed as
 * {@link FOLDED_TEXT}, but stays separate from any real function with that name.
 */
export const FOLDED = 0xffff_ffff;

/** The name under which folded nodes appear in query responses. */
export const FOLDED_TEXT = "other";

export const FOLDED_BYTES: Uint8Array = new TextEncoder().encode(FOLDED_TEXT);

export function emptyTree(): Tree {
  return {
    names: { bytes: new Uint8Array(), offsets: new Uint32Array(2) },
    parent: new Uint32Array(1),
    name: new Uint32Array(1),
    self: new ExactSums(1),
  };
}

export function isEmptyTree(tree: Tree): boolean {
  return tree.parent.length <= 1;
}

/** Returns the total of each node: its self value plus the totals of its children. */
export function treeTotals(parent: Uint32Array, self: ExactColumn): ExactColumn {
  if (self.high === undefined) {
    const low = smallTotals(parent, self.low);
    // The root has the largest total. If the root's total is small enough to be exact in floating
    // point, so is every other total.
    if (low[0]! < WORD) return { low, high: undefined };
  }
  return largeTotals(parent, self);
}

function smallTotals(parent: Uint32Array, self: Float64Array): Float64Array {
  const totals = self.slice();
  for (let node = parent.length - 1; node > 0; node--) totals[parent[node]!]! += totals[node]!;
  return totals;
}

function largeTotals(parent: Uint32Array, self: ExactColumn): ExactColumn {
  const totals = new ExactSums(parent.length);
  const { low, high } = self;
  for (let node = parent.length - 1; node > 0; node--) {
    totals.add(node, low[node]!, high?.[node]);
    totals.add(parent[node]!, totals.low[node]!, totals.high?.[node]);
  }
  totals.add(0, low[0]!, high?.[0]);
  return totals;
}

export function nameCount(names: StringColumn): number {
  return names.offsets.length - 1;
}
