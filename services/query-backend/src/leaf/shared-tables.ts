import { SharedSymbols } from "./shared-symbols.ts";
import { SharedTree } from "./shared-tree.ts";

/**
 * Holds the call tree and symbol table that are shared by all queries on a thread. When a table
 * outgrows the size limit, it is replaced with an empty one. Queries that are already running keep
 * using the old table.
 */
export class SharedTables {
  readonly #limitBytes: number;
  #nextId = 0;
  #tree: SharedTree = new SharedTree(this.#nextId++);
  #symbols: SharedSymbols = new SharedSymbols(this.#nextId++);

  /**
   * Creates the shared tables. When a table grows beyond `limitBytes`, it is replaced with an empty
   * table.
   */
  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  tree(): SharedTree {
    if (this.#tree.sizeBytes > this.#limitBytes) this.#tree = new SharedTree(this.#nextId++);
    return this.#tree;
  }

  symbols(): SharedSymbols {
    if (this.#symbols.sizeBytes > this.#limitBytes) this.#symbols = new SharedSymbols(this.#nextId++);
    return this.#symbols;
  }
}
