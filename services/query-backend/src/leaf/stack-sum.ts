import type { Rollup } from "@hearth/block";
import type { SampleSelector } from "./leaf-request.ts";
import { SampleSums, type SampledDataset } from "./sample-sums.ts";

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
  readonly #selector: SampleSelector;
  readonly #sums = new SampleSums();

  constructor(table: SharedTable, selector: SampleSelector) {
    this.#table = table;
    this.#selector = selector;
  }

  /** Adds the matching samples from the `selected` rows and returns the number of samples read. */
  add(dataset: SampledDataset, selected: Uint32Array): number {
    this.#sums.reserve(this.#table.count);
    return this.#sums.addRows(dataset, selected, this.#selector);
  }

  /**
   * Adds the precomputed sums from a dataset's rollups.
   *
   * @param numberOf - maps each of the dataset's stack traces to its index in the shared table.
   * @returns the number of sums read.
   */
  addRollups(rollups: readonly Rollup[], numberOf: Uint32Array): number {
    this.#sums.reserve(this.#table.count);
    return rollups.reduce((count, rollup) => count + this.#sums.addRollup(rollup, numberOf), 0);
  }

  encode(): Uint8Array {
    return this.#table.encode(this.#sums);
  }
}
