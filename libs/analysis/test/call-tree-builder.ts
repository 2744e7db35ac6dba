import type { WeightedCallTree } from "../src/index.ts";

/** Builds a call tree from function names. */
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
