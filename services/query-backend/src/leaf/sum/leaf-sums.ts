import type { Usage } from "@hearth/proto/hearth/query/v1";
import { throwIfAborted } from "@hearth/runtime";
import { DuplicateFilter } from "@hearth/block";
import { WORD } from "@hearth/columns";
import type { Pages } from "../fetch/sample-pages.ts";
import type { Accumulator } from "./accumulator.ts";
import { findResult, readPages, type ReadPlan, type SelectedRows } from "./dataset-reads.ts";
import type { DatasetSource } from "../fetch/dataset-source.ts";

import { readsSamples, type Selection } from "../selection.ts";

/**
 * Hands the datasets of a leaf (one backend's share of a query) to the accumulators of its queries,
 * in order. A profile that is stored in several datasets is handed over only once.
 */
export class LeafSums {
  /** See `Usage` in `query.proto`. Its counts become BigInts only at the end of the leaf. */
  readonly usage = {
    profileCount: 0,
    sampleCount: 0,
    total: 0,
    samplingInterval: 0,
    datasets: {} as Usage["datasets"],
  };
  readonly #accumulators: readonly Accumulator[];
  readonly #plan: ReadPlan;
  readonly #duplicates: DuplicateFilter;

  constructor(accumulators: readonly Accumulator[], sources: readonly DatasetSource[], plan: ReadPlan) {
    this.#accumulators = accumulators;
    this.#plan = plan;
    // A rollup (a downsampled copy) replaces all blocks of its time, so no other block has a copy
    // of its profiles from a retried push. An empty time range keeps it from overlapping any other
    // dataset.
    const metas = sources.map(({ meta, isRollup }) =>
      isRollup ? { ...meta, minTimeMs: Infinity, maxTimeMs: -Infinity } : meta,
    );
    this.#duplicates = new DuplicateFilter(plan.needs.rows ? metas : []);
  }

  /**
   * Adds the dataset at `position` among the leaf's sources.
   *
   * @throws the error of a page that cannot be read. The pages before it have then been added.
   */
  async addRows(
    position: number,
    source: DatasetSource,
    read: SelectedRows,
    signal: AbortSignal,
  ): Promise<void> {
    const { needs, results } = this.#plan;
    const { index, rows, selected: withDuplicates } = read.selection;
    const selected =
      rows && needs.rows && !source.isRollup
        ? this.#duplicates.newRows(position, index, rows, withDuplicates)
        : withDuplicates;
    const selection = { ...read.selection, selected };
    this.#count(source, selection, read);
    if (read.minutes) for (const accumulator of this.#accumulators) accumulator.add?.(read.minutes);
    if (selected.length === 0 || !readsSamples(needs)) {
      for (const accumulator of this.#accumulators) accumulator.add?.(selection);
      return;
    }
    const lookup =
      "lookup" in read ? read.lookup : await findResult(source, read.selection, this.#plan, signal);
    const cached = lookup && results!.resultFor(lookup, selection);
    if (cached) {
      this.usage.sampleCount += this.#accumulators[0]!.reducer!.add(selection, cached);
      return;
    }
    const isReadAhead = read.pages && selected.length === withDuplicates.length;
    const pages = isReadAhead ? read.pages : await readPages(source, selection, this.#plan, signal);
    const [result] = await this.#addPages(selection, pages, signal);
    // A failed symbolization changes `symbolizationKey`. The result then lacks function names, and
    // must not be cached under the original key.
    if (result && lookup?.symbolizationKey === source.symbolizationKey)
      results!.keep(lookup, selection, result);
  }

  #count(
    { blockPosition, isRollup, sampling }: DatasetSource,
    { rows, selected, subsamples, weights }: Selection,
    { minutes }: SelectedRows,
  ): void {
    const { usage } = this;
    const whole = this.#plan.request.blocks[blockPosition]!.kind.type === "segment" ? "segments" : "blocks";
    const kind = isRollup ? "rollups" : (sampling?.subsample ?? minutes) ? "subsamples" : whole;
    usage.datasets[kind] = (usage.datasets[kind] ?? 0) + 1;
    usage.profileCount += selected.length;
    const isDryRun = !readsSamples(this.#plan.needs);
    if (isDryRun && !subsamples) return;
    for (let i = 0; i < selected.length; i++) {
      const row = selected[i]!;
      // A dry run only predicts costs. Its total is compared with unweighted sampling intervals.
      const weight = isDryRun ? 1 : (weights?.[row] ?? 1);
      usage.total += weight * (rows!.total.low[row]! + WORD * (rows!.total.high?.[row] ?? 0));
      usage.samplingInterval = Math.max(usage.samplingInterval, weight * (sampling?.samplingInterval ?? 0));
    }
  }

  /** Returns the result of each query that has a reducer. */
  async #addPages(selection: Selection, pages: Pages<Selection>, signal: AbortSignal): Promise<object[]> {
    const results: object[] = [];
    let last: Selection | undefined;
    try {
      for await (last of pages) {
        throwIfAborted(signal);
        for (const accumulator of this.#accumulators) {
          if (accumulator.reducer) accumulator.reducer.read(last);
          else this.usage.sampleCount += accumulator.add!(last);
        }
      }
    } finally {
      // The leaf may go on after corruption, and the next dataset must not inherit any sums.
      for (const accumulator of last ? this.#accumulators : []) {
        accumulator.endDataset?.();
        if (!accumulator.reducer) continue;
        results.push(accumulator.reducer.finish(last!));
        this.usage.sampleCount += accumulator.reducer.add(selection, results.at(-1)!);
      }
    }
    return results;
  }
}
