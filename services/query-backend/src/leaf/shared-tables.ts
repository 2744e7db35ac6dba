import { SharedSymbols } from "./shared-symbols.ts";
import { SharedTree } from "./shared-tree.ts";

/**
 * Holds the call tree and symbol table that are shared by all queries on a thread. A table cannot
 * forget single entries, so it is dropped as a whole. Queries that are already running keep using
 * the old table.
 */
export class SharedTables {
  #nextId = 0;
  #tree: SharedTree | undefined;
  #symbols: SharedSymbols | undefined;

  get sizeBytes(): number {
    return (this.#tree?.sizeBytes ?? 0) + (this.#symbols?.sizeBytes ?? 0);
  }

  tree(): SharedTree {
    return (this.#tree ??= new SharedTree(this.#nextId++));
  }

  symbols(): SharedSymbols {
    return (this.#symbols ??= new SharedSymbols(this.#nextId++));
  }

  /** Drops tables, the larger one first, until the rest fits. */
  shrinkTo(limitBytes: number): void {
    while (this.sizeBytes > limitBytes) {
      if ((this.#tree?.sizeBytes ?? 0) > (this.#symbols?.sizeBytes ?? 0)) this.#tree = undefined;
      else this.#symbols = undefined;
    }
  }
}
