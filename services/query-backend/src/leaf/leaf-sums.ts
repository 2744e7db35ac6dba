import { throwIfAborted } from "@hearth/runtime";
import type { Accumulator } from "./accumulator.ts";
import { findResult, readPages, type ReadPlan, type SelectedRows } from "./dataset-reads.ts";
import type { DatasetSource } from "./dataset-source.ts";
import { RepeatFilter } from "./repeat-filter.ts";
import { readsSamples, type Selection, type SummarySelection } from "./selection.ts";

/** Hands the datasets of a leaf to its queries, in order, and each profile only once. */
export class LeafSums {
  profileCount = 0;
  sampleCount = 0;
  readonly #accumulators: readonly Accumulator[];
  readonly #plan: ReadPlan;
  readonly #sources: readonly DatasetSource[];
  readonly #repeats: RepeatFilter;

  constructor(accumulators: readonly Accumulator[], sources: readonly DatasetSource[], plan: ReadPlan) {
    this.#accumulators = accumulators;
    this.#plan = plan;
    this.#sources = sources;
    this.#repeats = new RepeatFilter(plan.needs.rows ? sources.map(({ meta }) => meta) : []);
  }

  /** Returns false, and adds nothing, if more of the summary must be read. */
  addSummary(summary: SummarySelection, rowCount: number): boolean {
    if (!this.#accumulators.every((accumulator) => accumulator.addSummary!(summary))) return false;
    this.profileCount += rowCount;
    this.sampleCount += summary.self.low.length;
    return true;
  }

  /**
   * Adds the dataset at `position` among the leaf's sources.
   *
   * @throws the error of a page that cannot be read. The pages before it have then been added.
   */
  async addRows(position: number, read: SelectedRows, signal: AbortSignal): Promise<void> {
    const source = this.#sources[position]!;
    const { needs, results, stacks } = this.#plan;
    const { index, rows, selected: withRepeats } = read.selection;
    const selected = rows ? this.#repeats.newRows(position, index, rows, withRepeats) : withRepeats;
    const selection = { ...read.selection, selected };
    this.profileCount += selected.length;
    if (selected.length === 0 || !readsSamples(needs)) {
      for (const accumulator of this.#accumulators) accumulator.add?.(selection);
      return;
    }
    const slot = "slot" in read ? read.slot : await findResult(source, read.selection, this.#plan, signal);
    const cached = slot && results!.resultFor(slot, selected);
    if (cached) {
      this.sampleCount += this.#accumulators[0]!.reducer!.add(selection, cached);
      return;
    }
    const isReadAhead = read.pages && selected.length === withRepeats.length;
    const pages = isReadAhead ? read.pages : readPages(source, selection, stacks, signal);
    const [result] = await this.#addPages(selection, pages, signal);
    // If the frames could not be named, the result must not be cached as if they had been.
    if (result && slot?.namingKey === source.namingKey) results!.keep(slot, selected, result);
  }

  /** Returns the result of each query that has a reducer. */
  async #addPages(
    selection: Selection,
    pages: AsyncIterable<Selection>,
    signal: AbortSignal,
  ): Promise<object[]> {
    const results: object[] = [];
    let last: Selection | undefined;
    try {
      for await (last of pages) {
        throwIfAborted(signal);
        for (const accumulator of this.#accumulators) {
          if (accumulator.reducer) accumulator.reducer.read(last);
          else this.sampleCount += accumulator.add!(last);
        }
      }
    } finally {
      // The leaf may go on after damage, and the next dataset must not inherit any sums.
      for (const accumulator of last ? this.#accumulators : []) {
        accumulator.endDataset?.();
        if (!accumulator.reducer) continue;
        results.push(accumulator.reducer.take(last!));
        this.sampleCount += accumulator.reducer.add(selection, results.at(-1)!);
      }
    }
    return results;
  }
}
