import type { SampleFilter } from "./sample-filter.ts";
import { SampleSums } from "./sample-sums.ts";
import type { Selection } from "./selection.ts";

/**
 * A table that is shared between datasets. Its entries are either call tree nodes or stack traces.
 */
interface SharedTable {
  readonly count: number;
  encode(sums: SampleSums): Uint8Array;
}

/**
 * Sums the samples that a query selects. It keeps one total for each call tree node or stack trace
 * in a {@link SharedTable}.
 */
export class StackSum {
  readonly #table: SharedTable;
  readonly #filter: SampleFilter;
  readonly #sums = new SampleSums();

  constructor(table: SharedTable, filter: SampleFilter) {
    this.#table = table;
    this.#filter = filter;
  }

  /**
   * Adds the samples or rollups that pass the filter, and returns how many were read.
   *
   * @param numberOf - maps each of the dataset's stack traces to its index in the shared table.
   */
  add(selection: Selection, numberOf: Uint32Array | undefined): number {
    if (!numberOf) return 0;
    const { rows, samples, rollups } = selection;
    const [filter, sums] = [this.#filter, this.#sums];
    const kept = filter.stacks(selection);
    sums.reserve(this.#table.count);
    if (rollups) return rollups.reduce((count, rollup) => count + sums.addRollup(rollup, numberOf, kept), 0);
    if (!rows || !samples) return 0;
    const dataset = { rows, samples, numberOf, kept, inSpan: filter.spans(selection) };
    return sums.addRows(dataset, filter.rows(selection));
  }

  encode(): Uint8Array {
    return this.#table.encode(this.#sums);
  }
}
