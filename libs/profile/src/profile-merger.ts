import { heap, type Memory } from "@hearth/columns";
import { isPicked, SymbolsBuilder, type Symbols } from "@hearth/symbols";
import { copyRows, type RowSource } from "./copy-rows.ts";
import { KeptRows } from "./kept-rows.ts";
import type { ProfileColumns, Series } from "./profile-columns.ts";
import { seriesKey } from "./series-key.ts";

/** Rows to leave out of a merge. */
export interface ExcludedRows {
  /** One flag per row, which is 1 if the row is excluded. */
  readonly isExcluded: Uint8Array;
  readonly count: number;
}

/**
 * Merges profiles from one service into a single set of columns. It is used both to build segments
 * and to merge blocks. In the result, series are sorted by their labels, and rows are sorted by
 * series, time and profile ID. If several rows have the same sort key, only the first is kept.
 */
export class ProfileMerger {
  readonly #memory: Memory;
  #builder: SymbolsBuilder | undefined;
  readonly #series: Series[] = [];
  readonly #seriesIndexes = new Map<string, number>();
  readonly #sources: RowSource[] = [];
  readonly #kept: KeptRows;
  #droppedRows = 0;

  /** Creates a merger that allocates the merged columns from `memory`. */
  constructor(memory: Memory = heap) {
    this.#memory = memory;
    this.#kept = new KeptRows(memory);
  }

  /**
   * Merges `parts` in one go. If there is only one part and it uses all of its symbols, the result
   * reuses that part's symbols, including any duplicates. This saves hashing every symbol.
   */
  static merge(parts: readonly ProfileColumns[], memory: Memory = heap): ProfileColumns {
    const merger = new ProfileMerger(memory);
    if (parts.length === 1) return merger.#sortAlone(parts[0]!);
    for (const part of parts) merger.add(part);
    return merger.build();
  }

  /** The number of rows that were dropped as duplicates. */
  get droppedRows(): number {
    return this.#droppedRows;
  }

  get rowCount(): number {
    return this.#kept.count;
  }

  /**
   * Adds the rows of `columns` to the merge.
   *
   * @param columns - validated columns, such as the result of `decodeProfileColumns`. Their rows
   *   and samples must not be modified before {@link build} is called.
   * @param excluded - rows to leave out, if any. Series and symbols that are used only by these
   *   rows are left out too.
   * @returns the indexes of the rows that were kept, in ascending order.
   */
  add(columns: ProfileColumns, excluded?: ExcludedRows): Uint32Array {
    const { rows, samples } = columns;
    const kept = excluded ? this.#keepIncluded(columns, excluded) : this.#keep(columns);
    this.#droppedRows += rows.count - kept.length - (excluded?.count ?? 0);
    if (kept.length > 0) {
      const used = usedStacktraces(columns, kept, this.#memory);
      this.#sources.push({ rows, samples, stacktraces: this.#symbols.merge(columns.symbols, used) });
    }
    return kept;
  }

  /**
   * Returns the merged columns. Their symbols share memory with the merger, so they are only valid
   * until the next call to {@link add}.
   */
  build(): ProfileColumns {
    return this.#buildWith(this.#symbols.view());
  }

  get #symbols(): SymbolsBuilder {
    return (this.#builder ??= new SymbolsBuilder(this.#memory));
  }

  #sortAlone(columns: ProfileColumns): ProfileColumns {
    const { rows, samples, symbols } = columns;
    const used = usedStacktraces(columns, this.#keep(columns), this.#memory);
    const isShared = isPicked(symbols, used, this.#memory);
    const stacktraces = isShared
      ? identity(symbols.stacktraces.parent.length, this.#memory)
      : this.#symbols.merge(symbols, used);
    this.#sources.push({ rows, samples, stacktraces });
    return isShared ? this.#buildWith(symbols) : this.build();
  }

  #buildWith(symbols: Symbols): ProfileColumns {
    const { order, rank } = sortSeries(this.#series);
    const rowOrder = this.#kept.order(rank);
    return {
      series: order.map((index) => this.#series[index]!),
      ...copyRows(this.#sources, this.#kept, rowOrder, { rank, memory: this.#memory }),
      symbols,
    };
  }

  #keep({ series, rows }: ProfileColumns): Uint32Array {
    const seriesMap = series.map((each) => this.#internSeries(each));
    const source = this.#sources.length;
    const kept = this.#memory.uint32(rows.count);
    let count = 0;
    for (let row = 0; row < rows.count; row++) {
      const at = { source, row, series: seriesMap[rows.series[row]!]! };
      if (this.#kept.add(rows, at)) kept[count++] = row;
    }
    return kept.subarray(0, count);
  }

  /**
   * Adds the rows that are not flagged in `isExcluded`, skipping duplicates. A series is interned
   * only when one of its rows is added, so a series whose rows are all excluded does not appear in
   * the result.
   */
  #keepIncluded({ series, rows }: ProfileColumns, { isExcluded }: ExcludedRows): Uint32Array {
    const seriesMap: (number | undefined)[] = [];
    const source = this.#sources.length;
    const kept = this.#memory.uint32(rows.count);
    let count = 0;
    for (let row = 0; row < rows.count; row++) {
      if (isExcluded[row] === 1) continue;
      const own = rows.series[row]!;
      const interned = (seriesMap[own] ??= this.#internSeries(series[own]!));
      if (this.#kept.add(rows, { source, row, series: interned })) kept[count++] = row;
    }
    return kept.subarray(0, count);
  }

  #internSeries(series: Series): number {
    const key = seriesKey(series.labels);
    const known = this.#seriesIndexes.get(key);
    if (known !== undefined) return known;
    this.#seriesIndexes.set(key, this.#series.length);
    return this.#series.push(series) - 1;
  }
}

function identity(count: number, memory: Memory): Uint32Array {
  const indexes = memory.uint32(count);
  for (let i = 0; i < count; i++) indexes[i] = i;
  return indexes;
}

/** Returns the stack traces of all samples in the kept rows. */
function usedStacktraces({ rows, samples }: ProfileColumns, kept: Uint32Array, memory: Memory): Uint32Array {
  if (kept.length === rows.count) return samples.stacktrace;
  const used = memory.uint32(samples.count);
  let count = 0;
  for (const row of kept) {
    const own = samples.stacktrace.subarray(rows.firstSample[row], rows.firstSample[row + 1]);
    used.set(own, count);
    count += own.length;
  }
  return used.subarray(0, count);
}

/**
 * Sorts series by their labels. `order` lists the series indexes in sorted order, and `rank` maps
 * each series index to its position in `order`.
 */
function sortSeries(series: readonly Series[]): { order: number[]; rank: Uint32Array } {
  const keys = series.map(({ labels }) => seriesKey(labels));
  const order = [...keys.keys()].sort((a, b) => (keys[a]! < keys[b]! ? -1 : 1));
  const rank = new Uint32Array(order.length);
  for (const [place, index] of order.entries()) rank[index] = place;
  return { order, rank };
}
