import type { Arena, Memory } from "@hearth/columns";
import type { Symbols } from "@hearth/symbols";
import { CallTable, NO_ID, type CallTree } from "../call-table.ts";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import type { Needs, IndexedStacks, Selection } from "../selection.ts";
import { type LeafTables, SharedSymbols } from "./shared-tables.ts";

/** A dataset with more samples is stored in several pages, so it is not decoded ahead. */
const SMALL_SAMPLES = 2 ** 18;

type Table = CallTable | SharedSymbols;

/**
 * Interns the stack traces of datasets: in the tables that all datasets of the thread share if they
 * fit, or else in a table for the one dataset.
 */
export class DatasetStacks {
  /** The arenas of subsamples that have been read, kept for later ones to reuse. */
  readonly spareArenas: Arena[] = [];
  readonly #tables: LeafTables;
  readonly #needs: Needs;
  #frames: CallTable | undefined;

  constructor(tables: LeafTables, needs: Needs) {
    this.#tables = tables;
    this.#needs = needs;
  }

  /** Tells whether a dataset takes so little memory that it may be decoded ahead. */
  isSmall({ stacktraceCount, sampleCount }: DatasetSource["size"]): boolean {
    return stacktraceCount <= this.#tables.tables.limits.smallStacks && sampleCount <= SMALL_SAMPLES;
  }

  /** Tells whether {@link of} will do without the dataset's symbols. */
  knows(source: DatasetSource): boolean {
    const { calls, symbols, onlyMatchesStacks } = this.#needs;
    if (onlyMatchesStacks && source.sampling?.subsample) return false;
    const isKnown = (table: Table): boolean =>
      source.lacksIds || (this.#fits(table, source) && source.hasFromSymbols(`numbers/${table.id}`));
    return (!calls || isKnown(this.#tables.calls)) && (!symbols || isKnown(this.#tables.symbols));
  }

  async of(
    source: DatasetSource,
    memory: Memory,
    signal: AbortSignal,
  ): Promise<Pick<Selection, "calls" | "stacks">> {
    const { calls, symbols } = this.#tables;
    const own = (): Promise<readonly Symbols[]> => source.symbols(signal);
    // A chart of functions over a long range reads finer subsamples (subsets of the samples) than
    // other queries do, so no other query would gain from their stacks in the shared table.
    if (this.#needs.onlyMatchesStacks && source.sampling?.subsample)
      return { calls: this.#unmerged((await source.symbols(signal, memory))[0]!, memory) };
    const large = async (): Promise<Pick<Selection, "calls" | "stacks">> =>
      this.#needs.buildsOwnCalls ? { stacks: ownStacks(await own()) } : { calls: ownCalls(await own()) };
    const sharedCalls = this.#needs.calls && (await this.#shared(calls, source, signal));
    return {
      ...(this.#needs.calls && (sharedCalls ? { calls: sharedCalls } : await large())),
      ...(this.#needs.symbols && {
        stacks: (await this.#shared(symbols, source, signal)) ?? ownStacks(await own()),
      }),
    };
  }

  /**
   * Adds a dataset's stack traces to a shared table, or returns undefined if they don't fit. We
   * cache each one's entry number (`numberOf`) rather than the symbols, which are much larger.
   */
  async #shared<T extends Table>(table: T, source: DatasetSource, signal: AbortSignal) {
    // The dataset has none of the IDs that the query looks for, so no sample will be read.
    if (source.lacksIds) return { table, isShared: true, numberOf: new Uint32Array(1) };
    if (!this.#fits(table, source)) return undefined;
    const numberOf = await source.fromSymbols(`numbers/${table.id}`, (all) => mergeAll(table, all), signal);
    return { table, isShared: true, numberOf };
  }

  #unmerged(symbols: Symbols, memory: Memory): IndexedStacks<CallTree> {
    if (!this.#frames || !this.#hasCapacity(this.#frames)) this.#frames = new CallTable(NO_ID);
    const tree = this.#frames.unmerged(symbols, memory);
    return { table: { count: tree.parent.length, view: () => tree }, isShared: false, numberOf: tree.nodeOf };
  }

  #fits(table: Table, { size }: DatasetSource): boolean {
    return size.stacktraceCount <= this.#tables.tables.limits.smallStacks && this.#hasCapacity(table);
  }

  #hasCapacity({ sizeBytes }: Table): boolean {
    return sizeBytes < this.#tables.tables.limits.tableBytes;
  }
}

function ownCalls(all: readonly Symbols[]): IndexedStacks<CallTree> {
  const table = new CallTable(NO_ID, all[0]?.stacktraces.parent.length);
  return { table, isShared: false, numberOf: mergeAll(table, all) };
}

function ownStacks(all: readonly Symbols[]): IndexedStacks<Symbols> {
  if (all.length === 1) return withStoredIndexes(all[0]!, all[0]!.stacktraces.parent.length);
  const table = new SharedSymbols(NO_ID);
  return { table, isShared: false, numberOf: mergeAll(table, all) };
}

function withStoredIndexes<View>(view: View, count: number): IndexedStacks<View> {
  const numberOf = new Uint32Array(count);
  for (let i = 0; i < count; i++) numberOf[i] = i;
  return { table: { count, view: () => view }, isShared: false, numberOf, isAsStored: true };
}

/** An unmerged dataset has symbols for each batch. Their stacks are numbered consecutively. */
function mergeAll(table: Table, all: readonly Symbols[]): Uint32Array {
  if (all.length === 1) return table.merge(all[0]!);
  const whole = new Uint32Array(all.reduce((sum, { stacktraces }) => sum + stacktraces.parent.length, 0));
  let at = 0;
  for (const symbols of all) {
    whole.set(table.merge(symbols), at);
    at += symbols.stacktraces.parent.length;
  }
  return whole;
}
