import type { Summarizer } from "./dataset-results.ts";
import type { SampleFilter } from "./sample-filter.ts";
import { SampleSums, type TakenSums } from "./sample-sums.ts";
import type { Selection } from "./selection.ts";

/**
 * A table that is shared between datasets. Its entries are either call tree nodes or stack traces.
 */
interface SharedTable {
  readonly id: number;
  readonly count: number;
  encode(sums: SampleSums): Uint8Array;
}

/**
 * Sums the samples that a query selects. It keeps one total for each call tree node or stack trace
 * in a {@link SharedTable}.
 */
export class StackSum {
  /** Whether any dataset had a matching series. */
  hasDatasets = false;
  readonly #table: SharedTable;
  readonly #numbers: "nodes" | "stacktraces";
  readonly #filter: SampleFilter;
  readonly #sums = new SampleSums();

  /** @param numbers - the field of a selection that maps its stack traces into `table`. */
  constructor(table: SharedTable, numbers: "nodes" | "stacktraces", filter: SampleFilter) {
    this.#table = table;
    this.#numbers = numbers;
    this.#filter = filter;
  }

  /** Adds the samples or rollups that pass the filter, and returns how many were read. */
  add(selection: Selection): number {
    this.hasDatasets = true;
    return this.#addTo(this.#sums, selection);
  }

  /** Returns a way to add datasets whose sums can be cached. */
  summarizer(): Summarizer<TakenSums> {
    const ofDataset = new SampleSums();
    return {
      identity: [this.#table.id, this.#filter.selector],
      summarize: (selection) => {
        this.#addTo(ofDataset, selection);
        return ofDataset.take(selection[this.#numbers]!);
      },
      add: (_, summary) => {
        this.hasDatasets = true;
        this.#sums.reserve(this.#table.count);
        return this.#sums.addTaken(summary);
      },
    };
  }

  encode(): Uint8Array {
    return this.#table.encode(this.#sums);
  }

  #addTo(sums: SampleSums, selection: Selection): number {
    const { rows, samples, rollups, [this.#numbers]: numberOf } = selection;
    if (!numberOf) return 0;
    const filter = this.#filter;
    const kept = filter.stacks(selection);
    sums.reserve(this.#table.count);
    if (rollups) return rollups.reduce((count, rollup) => count + sums.addRollup(rollup, numberOf, kept), 0);
    if (!rows || !samples) return 0;
    const dataset = { rows, samples, numberOf, kept, inSpan: filter.spans(selection) };
    return sums.addRows(dataset, filter.rows(selection));
  }
}
