/**
 * The nodes of a call tree, in columns. Node 0 is a virtual root, parents come before their
 * children, and siblings have different names.
 */
export interface CallNodes {
  /** The distinct function names. */
  readonly names: readonly string[];
  /**
   * The source file of each name, if known. In scripting languages, the file's path determines the
   * function's owner: own code, a library, the standard library or the runtime.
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
  /** In a comparison, the part of `self` that belongs to the older side. */
  readonly baseline?: ArrayLike<number> | undefined;
}

/** Builds a call tree from function names, for callers whose data is not already in columns. */
export class CallTreeBuilder {
  readonly #tree = { names: [""], files: [""], parent: [0], name: [0], self: [0] };
  readonly #names = new Map([["", 0]]);
  readonly #nodes = new Map<string, number>();

  /** Returns the child of `parent` with the given name, adding it if necessary. The root is 0. */
  child(parent: number, name: string, file = ""): number {
    const tree = this.#tree;
    let index = this.#names.get(name);
    if (index === undefined) {
      index = tree.names.push(name) - 1;
      tree.files.push(file);
      this.#names.set(name, index);
    }
    const key = `${parent} ${index}`;
    let node = this.#nodes.get(key);
    if (node === undefined) {
      node = tree.parent.push(parent) - 1;
      tree.name.push(index);
      tree.self.push(0);
      this.#nodes.set(key, node);
    }
    return node;
  }

  /** Adds to a node's self value. Values of the root, which has no function, are ignored. */
  addSelf(node: number, value: number): void {
    if (node > 0) this.#tree.self[node]! += value;
  }

  /** @param stack - function names, root first. */
  addStack(stack: readonly string[], value: number): void {
    this.addSelf(
      stack.reduce((node, name) => this.child(node, name), 0),
      value,
    );
  }

  build(): WeightedCallTree {
    return this.#tree;
  }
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
