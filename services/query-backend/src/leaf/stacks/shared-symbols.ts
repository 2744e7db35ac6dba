import { SymbolsBuilder, type Symbols } from "@hearth/symbols";

/**
 * A symbol table shared by all datasets that a worker thread reads. Each dataset's stack traces are
 * merged into the table only once. After that, queries can sum samples by stack trace index without
 * looking at any symbols.
 */
export class SharedSymbols {
  /**
   * A number that identifies this table in cache keys. The keys must include it because a stack
   * trace index is valid only in the table that assigned it.
   */
  readonly id: number;
  readonly #builder = new SymbolsBuilder();
  #view: Symbols | undefined;

  constructor(id: number) {
    this.id = id;
  }

  /** Number of stack traces. */
  get count(): number {
    return this.#builder.stacktraceCount;
  }

  /** The estimated memory usage of the table. */
  get sizeBytes(): number {
    return this.#builder.strings.sizeBytes + this.#builder.locationCount * 64 + this.count * 16;
  }

  /** Merges stack traces into this table, by default all. See `SymbolsBuilder.merge`. */
  merge(symbols: Symbols, used?: Uint32Array): Uint32Array {
    this.#view = undefined;
    return this.#builder.merge(symbols, used);
  }

  /** Returns all symbols without copying them. The result is valid until the next merge. */
  view(): Symbols {
    return (this.#view ??= this.#builder.view());
  }
}
