import { heap, type Memory } from "@hearth/columns";
import { copyRows, copySamples, type RowOrder } from "./copy-rows.ts";
import { KeptRows } from "./kept-rows.ts";
import type { ProfileColumns, ProfileRows, RowColumns, SampleColumns, Series } from "./profile-columns.ts";
import { seriesKey } from "./series-labels.ts";

/**
 * Merges series and rows, without looking at samples or symbols. In the result, series are sorted
 * by their labels, and rows by series, time and profile ID. If several rows have the same sort key,
 * only the first is kept.
 */
export class RowMerger {
  readonly #memory: Memory;
  readonly #series: Series[] = [];
  readonly #seriesIndexes = new Map<string, number>();
  readonly #sources: RowColumns[] = [];
  readonly #kept: KeptRows;

  constructor(memory: Memory) {
    this.#memory = memory;
    this.#kept = new KeptRows(memory);
  }

  get rowCount(): number {
    return this.#kept.count;
  }

  /**
   * Adds the rows of another source. They must not be modified before {@link build} is called. A
   * series is only part of the result if one of its rows is.
   *
   * @param isExcluded - one flag per row, which is 1 if the row is to be left out.
   * @returns the indexes of the rows that were kept, in ascending order.
   */
  add({ series, rows }: ProfileRows, isExcluded?: Uint8Array): Uint32Array {
    const seriesMap: (number | undefined)[] = [];
    const source = this.#sources.push(rows) - 1;
    const kept = this.#memory.uint32(rows.count);
    let count = 0;
    for (let row = 0; row < rows.count; row++) {
      if (isExcluded?.[row] === 1) continue;
      const own = rows.series[row]!;
      const interned = (seriesMap[own] ??= this.#internSeries(series[own]!));
      if (this.#kept.add(rows, { source, row, series: interned })) kept[count++] = row;
    }
    return kept.subarray(0, count);
  }

  /** Returns the merged rows, and where each of them comes from. */
  build(): ProfileRows & { readonly rowOrder: RowOrder } {
    const keys = [...this.#seriesIndexes.keys()];
    const sorted = [...keys.keys()].sort((a, b) => (keys[a]! < keys[b]! ? -1 : 1));
    const rank = this.#memory.uint32(sorted.length);
    for (const [place, index] of sorted.entries()) rank[index] = place;
    const rowOrder = { kept: this.#kept, order: this.#kept.order(rank), rank };
    const series = sorted.map((index) => this.#series[index]!);
    return { series, rows: copyRows(this.#sources, rowOrder, this.#memory), rowOrder };
  }

  #internSeries(series: Series): number {
    const key = seriesKey(series.labels);
    const known = this.#seriesIndexes.get(key);
    if (known !== undefined) return known;
    this.#seriesIndexes.set(key, this.#series.length);
    return this.#series.push(series) - 1;
  }
}

/*
 * Presents several batches (the profile columns of separate pushes) as one set of rows and samples,
 * sorted and deduplicated as a full merge would do it. Their symbols stay apart, because merging
 * them is what makes a full merge expensive.
 */

/** Joins the series and rows of batches. The result shares no memory with them. */
export function joinRows(batches: readonly ProfileRows[]): ProfileRows {
  const { series, rows } = mergedRows(batches);
  return { series, rows };
}

/**
 * Returns the samples of the rows that {@link joinRows} returns for the same batches. Stack traces
 * are numbered consecutively: first all those of the first batch, then those of the second, and so
 * on. The result shares no memory with the batches.
 */
export function joinSamples(batches: readonly ProfileColumns[]): SampleColumns {
  const { rows, rowOrder } = mergedRows(batches);
  let count = 0;
  const sources = batches.map(({ rows, samples, symbols }) => {
    const first = count;
    count += symbols.stacktraces.parent.length;
    const stacktrace = first === 0 ? samples.stacktrace : samples.stacktrace.map((own) => first + own);
    return { rows, samples: { ...samples, stacktrace } };
  });
  return copySamples(sources, rowOrder, rows, heap);
}

function mergedRows(batches: readonly ProfileRows[]): ReturnType<RowMerger["build"]> {
  const merger = new RowMerger(heap);
  for (const batch of batches) merger.add(batch);
  return merger.build();
}
