/**
 * The nodes of a call tree, in columns. Node 0 is a virtual root, parents come before their
 * children, and siblings have different names.
 */
export interface CallNodes {
  /** The distinct function names. */
  readonly names: readonly string[];
  /**
   * The source file of each name, if known. In scripting languages, the file's path determines the
   * function's origin: the application's own code, a library, the standard library or the runtime.
   */
  readonly files?: readonly string[];
  readonly parent: ArrayLike<number>;
  /** The name of each node, as an index into `names`. */
  readonly name: ArrayLike<number>;
}

/** A call tree with a value on each node. Every analysis starts from one. */
export interface WeightedCallTree extends CallNodes {
  /** The self value of each node. Sums of whole numbers are exact up to 2^53. */
  readonly self: ArrayLike<number>;
}

/** Returns each node's self value plus the values of its descendants. */
export function nodeTotals(parent: ArrayLike<number>, self: ArrayLike<number>): Float64Array {
  const totals = new Float64Array(self);
  for (let node = totals.length - 1; node > 0; node--) totals[parent[node]!]! += totals[node]!;
  return totals;
}

/** The children of each node as a linked list. 0 ends a list, since the root is nobody's child. */
export interface ChildLinks {
  readonly firstChild: Uint32Array;
  readonly nextSibling: Uint32Array;
}

export function childLinks(parent: ArrayLike<number>): ChildLinks {
  const firstChild = new Uint32Array(parent.length);
  const nextSibling = new Uint32Array(parent.length);
  for (let node = parent.length - 1; node > 0; node--) {
    nextSibling[node] = firstChild[parent[node]!]!;
    firstChild[parent[node]!] = node;
  }
  return { firstChild, nextSibling };
}

/**
 * Flags the nodes that have no ancestor with the same name. A function's total is summed over these
 * nodes only, so that recursive calls are not counted twice.
 */
export function outermostCalls({ names, parent, name }: CallNodes, links: ChildLinks): Uint8Array {
  const isOutermost = new Uint8Array(parent.length);
  const openCalls = new Uint32Array(names.length);
  for (let node = links.firstChild[0]!; node !== 0;) {
    if (openCalls[name[node]!]!++ === 0) isOutermost[node] = 1;
    let next = links.firstChild[node]!;
    for (let finished = node; next === 0 && finished !== 0; finished = parent[finished]!) {
      openCalls[name[finished]!]!--;
      next = links.nextSibling[finished]!;
    }
    node = next;
  }
  return isOutermost;
}
