import { type FunctionTree, type IdentifiedFrame, identifyFrame, identifyNodes } from "@hearth/analysis";
import { PairInterner, stringAt, StringInterner, type Symbols, SymbolsBuilder } from "@hearth/symbols";

import { CallTable, type CallTree, type Frames } from "../call-table.ts";
import { memoryLimitsOf, type MemoryLimits } from "./memory-limits.ts";

/**
 * The tables that all queries on a thread share. Most small datasets of a service have the same
 * stacks. Once their numbers in a table are cached, a query sums samples without reading symbols.
 *
 * A table cannot forget single entries, so it is dropped as a whole, when it is full or the cache
 * needs the memory. Queries that are already running keep using the old table.
 */
export class SharedTables {
  readonly limits: MemoryLimits;
  #nextId = 0;
  readonly #tables: { calls?: CallTable; symbols?: SharedSymbols; identities?: FrameIdentities } = {};

  constructor(limits = memoryLimitsOf()) {
    this.limits = limits;
  }

  get sizeBytes(): number {
    return Object.values(this.#tables).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** The number of stacks in the table of symbols that the next query will use. */
  get stackCount(): number {
    return this.#unlessFull(this.#tables.symbols)?.count ?? 0;
  }

  calls(): CallTable {
    return (this.#tables.calls = this.#unlessFull(this.#tables.calls) ?? new CallTable(this.#nextId++));
  }

  symbols(): SharedSymbols {
    return (this.#tables.symbols =
      this.#unlessFull(this.#tables.symbols) ?? new SharedSymbols(this.#nextId++));
  }

  identities(): FrameIdentities {
    return (this.#tables.identities = this.#unlessFull(this.#tables.identities) ?? new FrameIdentities());
  }

  /** Drops tables, the largest first, until the rest fits. */
  shrinkTo(limitBytes: number): void {
    const bySize = Object.entries(this.#tables).sort(([, a], [, b]) => b.sizeBytes - a.sizeBytes);
    for (const [name] of bySize) if (this.sizeBytes > limitBytes) Reflect.deleteProperty(this.#tables, name);
  }

  #unlessFull<Table extends { readonly sizeBytes: number }>(table: Table | undefined): Table | undefined {
    return table && table.sizeBytes < this.limits.tableBytes ? table : undefined;
  }
}

/**
 * The thread's tables, and the two that a leaf (one backend's share of a query) keeps using even if
 * the thread drops them.
 */
export interface LeafTables {
  readonly tables: SharedTables;
  readonly calls: CallTable;
  readonly symbols: SharedSymbols;
}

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

/** Remembers the identities of frames (normalized function names), which are costly to work out. */
class FrameIdentities {
  readonly #strings = new StringInterner();
  readonly #frames = new PairInterner();
  readonly #identified: IdentifiedFrame[] = [];

  get sizeBytes(): number {
    return 3 * this.#strings.sizeBytes + 200 * this.#frames.count;
  }

  of({ strings, name, file }: Frames, frame: number): IdentifiedFrame {
    const own = this.#frames.intern(this.#intern(strings, name[frame]!), this.#intern(strings, file[frame]!));
    return (this.#identified[own] ??= identifyFrame(
      stringAt(strings, name[frame]!),
      stringAt(strings, file[frame]!),
    ));
  }

  /** Like `identifyFunctions` in `@hearth/analysis`, but leaves equal siblings unmerged. */
  functionsOf({ frames, parent, frame }: CallTree): FunctionTree {
    const identified = Array.from(frames.name, (_, i) => this.of(frames, i));
    return identifyNodes(identified, { parent, name: frame }, { mergesSiblings: false });
  }

  #intern({ bytes, offsets }: Frames["strings"], index: number): number {
    return this.#strings.intern(bytes, offsets[index]!, offsets[index + 1]!);
  }
}
