import { CallTable } from "../call-table.ts";
import { FrameIdentities } from "./frame-identities.ts";
import { SharedSymbols } from "./shared-symbols.ts";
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

/** The thread's tables, and the two that this leaf uses even if the thread drops them. */
export interface LeafTables {
  readonly tables: SharedTables;
  readonly calls: CallTable;
  readonly symbols: SharedSymbols;
}
