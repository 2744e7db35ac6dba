/**
 * Merges chunks (see {@link MergeChunk}) into one dataset, the profiles of one service in a block.
 * We hold the chunks' rows and the merged symbols in memory, but their samples only pass through, a
 * page at a time. The chunks' samples follow each other in the output, so it makes no difference
 * how many chunks overlap in time.
 */
import { type Arena, copied, type Memory } from "@hearth/columns";
import {
  type ExcludedRows,
  type ProfileRows,
  RowMerger,
  type RowOrder,
  type SamplePage,
  TimeSums,
} from "@hearth/profile";
import { SymbolsBuilder, type Symbols } from "@hearth/symbols";

import { isShortLived } from "../block-kind.ts";
import type { DatasetMeta } from "../block-meta.ts";
import type { OpenDataset } from "../block-writer.ts";
import { coversLabels, type CompiledDeletion } from "../deletions/data-deletion.ts";
import { deletedRanges } from "../deletions/deleted-ranges.ts";
import { depthFirst, renumbered } from "../depth-first.ts";
import { MergeVerifier } from "./merge-verifier.ts";
import type { MergePlan } from "./plan-merge.ts";

/** Rows that share symbols: a merged source dataset, or one batch of an unmerged one. */
export interface MergeChunk extends ProfileRows {
  /** These only need to be valid while the chunk is being added. */
  readonly symbols: Symbols;
  /** Yields the samples of rows, which are given in ascending order. */
  readonly pages: (selected: Uint32Array) => AsyncIterable<SamplePage> | Iterable<SamplePage>;
  /** The stack traces of all samples. If this is absent, all those in `symbols` are in use. */
  readonly used?: Uint32Array;
}

export interface DatasetMergeDeps {
  /** Starts the output. It is not called if no row is kept. */
  readonly open: () => OpenDataset;
  /** Holds what lives as long as the merge. */
  readonly memory: Memory;
  /** The merge resets this arena for each chunk and page. */
  readonly scratch: Arena;
  /** The number of sample values after which a page ends. */
  readonly pageValues: number;
}

/** A chunk whose rows and symbols have been merged. */
interface AddedChunk extends Pick<MergeChunk, "series" | "pages"> {
  readonly kept: Uint32Array;
  /** For each kept row of the chunk, its number among the kept rows of all chunks. */
  readonly keys: Uint32Array;
  /** For each stack trace of the chunk, its number in the output. */
  readonly numbers: Uint32Array;
}

/** A merge that sums rows by time collects this many pages' worth of values at once. */
const SUMMED_PAGES = 16;

export class DatasetMerge {
  /** The number of rows that were dropped as duplicates from retried pushes. */
  duplicateRows = 0;
  readonly #plan: MergePlan;
  readonly #deps: DatasetMergeDeps;
  readonly #rows: RowMerger;
  readonly #verifier = new MergeVerifier();
  /** The chunks whose samples wait until the stack traces have their final numbers. */
  readonly #waiting: AddedChunk[] = [];
  /** This is dropped as soon as possible, since its hash tables are large. */
  #symbols: SymbolsBuilder | undefined;
  #output: OpenDataset | undefined;

  constructor(plan: MergePlan, deps: DatasetMergeDeps) {
    this.#plan = plan;
    this.#deps = deps;
    this.#rows = new RowMerger(deps.memory);
    this.#symbols = new SymbolsBuilder(deps.memory, deps.scratch);
  }

  get keptRows(): number {
    return this.#rows.rowCount;
  }

  /** Adds a chunk, without its deleted and duplicate rows, and the symbols that only those use. */
  async add(chunk: MergeChunk, deleted: ExcludedRows | undefined): Promise<void> {
    const { series, rows, pages } = chunk;
    const { memory, scratch, open } = this.#deps;
    const firstKey = this.keptRows;
    const kept = this.#rows.add(chunk, deleted?.isExcluded);
    this.duplicateRows += rows.count - kept.length - (deleted?.count ?? 0);
    this.#verifier.add(chunk, kept, deleted?.count ?? 0);
    const keys = memory.uint32(rows.count);
    for (let i = 0; i < kept.length; i++) keys[kept[i]!] = firstKey + i;
    scratch.reset();
    const used = kept.length === rows.count ? chunk.used : await usedStacktraces(chunk, kept, scratch);
    const numbers = this.#symbols!.merge(chunk.symbols, used);
    if (!isShortLived(this.#plan.kind)) {
      this.#waiting.push({ series, pages, kept, keys, numbers: copied(numbers, memory) });
    } else if (kept.length > 0) {
      // Copy the samples at once, so that a batch need not be held or read again. The numbers must
      // outlive `scratch` only if there can be a second page.
      const added = { series, pages, kept, keys, numbers: chunk.used ? numbers : numbers.slice() };
      await this.#copy(added, (this.#output ??= open()));
    }
  }

  /**
   * Completes the output, and checks it against the chunks. At least one row must have been kept.
   *
   * @returns the number of rows that were written.
   */
  async finish(): Promise<number> {
    const merged = this.#rows.build();
    const symbols = this.#finalSymbols();
    const stacktraceCount = symbols.stacktraces.parent.length;
    const output = this.#output ?? this.#deps.open();
    const resolutionMs = this.#plan.targetKind?.resolutionMs ?? 0;
    if (resolutionMs === 0) {
      for (const chunk of this.#waiting.splice(0)) await this.#copy(chunk, output);
      this.#verifier.check(output.finish({ ...merged, symbols }, merged.rowOrder.order), this.duplicateRows);
      return merged.rows.count;
    }
    this.#verifier.check(merged, this.duplicateRows);
    const batchValues = SUMMED_PAGES * this.#deps.pageValues;
    const sums = new TimeSums(merged, { resolutionMs, stacktraceCount, batchValues }, this.#deps.memory);
    for (const batch of sums.batches()) {
      await this.#collect(batch, merged.rowOrder, sums);
      for (const page of sums.take()) output.add(page, merged.series);
    }
    this.#verifier.checkSums(output.finish({ series: merged.series, rows: sums.rows, symbols }));
    return sums.rows.count;
  }

  #finalSymbols(): Symbols {
    const merged = this.#symbols!.view();
    this.#symbols = undefined;
    if (isShortLived(this.#plan.kind)) return merged;
    const { symbols, numbers: final } = depthFirst(merged, this.#deps.memory);
    for (const { numbers } of this.#waiting)
      for (let i = 0; i < numbers.length; i++)
        if (numbers[i]! < final.length) numbers[i] = final[numbers[i]!]!;
    return symbols;
  }

  #copy(chunk: AddedChunk, output: OpenDataset): Promise<void> {
    return this.#read(chunk, chunk.kept, (page) => output.add(page, chunk.series, chunk.keys));
  }

  /** Adds the samples of the merged rows in `batch` to `sums`. */
  async #collect(batch: readonly number[], { kept, order }: RowOrder, sums: TimeSums): Promise<void> {
    for (const [source, rows] of Map.groupBy(batch, (row) => kept.source[order[row]!]!)) {
      const mergedRows = new Map(rows.map((row) => [kept.row[order[row]!]!, row]));
      await this.#read(this.#waiting[source]!, Uint32Array.from(mergedRows.keys()).sort(), (page) => {
        for (const row of page.selected)
          sums.add(mergedRows.get(row)!, page.samples, page.rows.firstSample[row]!);
      });
    }
  }

  /** Hands the pages of a chunk to `use`, with the output's numbers for their stack traces. */
  async #read(chunk: AddedChunk, selected: Uint32Array, use: (page: SamplePage) => void): Promise<void> {
    const { scratch } = this.#deps;
    for await (const page of chunk.pages(selected)) {
      const stacktrace = renumbered(page.samples.stacktrace, chunk.numbers, scratch);
      use({ ...page, samples: { ...page.samples, stacktrace } });
      scratch.reset();
    }
  }
}

/** Lists the kept rows' stack traces. Entry `i` is `i` if that one is used, or else 0, the root. */
async function usedStacktraces(chunk: MergeChunk, kept: Uint32Array, memory: Memory): Promise<Uint32Array> {
  const used = memory.uint32(chunk.symbols.stacktraces.parent.length);
  for await (const page of chunk.pages(kept)) markStacktraces(page, used);
  return used;
}

function markStacktraces({ rows, selected, samples: { stacktrace } }: SamplePage, used: Uint32Array): void {
  for (const row of selected)
    for (let i = rows.firstSample[row]!; i < rows.firstSample[row + 1]!; i++)
      used[stacktrace[i]!] = stacktrace[i]!;
}

/**
 * Finds the rows in a dataset that match any of the given deletions. Label matchers are evaluated
 * once per series rather than once per row.
 *
 * @returns the rows to exclude, or undefined if no rows match.
 */
export function deletedRows(
  { series, rows }: ProfileRows,
  { tenant, minTimeMs, maxTimeMs }: DatasetMeta,
  deletions: readonly CompiledDeletion[],
): ExcludedRows | undefined {
  const touching = deletions.filter(
    (deletion) => deletion.tenant === tenant && minTimeMs < deletion.endMs && maxTimeMs >= deletion.startMs,
  );
  if (touching.length === 0) return undefined;
  const ranges = deletedRanges(
    series.length,
    touching.map(({ matchers, startMs, endMs }) => ({
      series: series.flatMap(({ labels }, number) => (coversLabels(matchers, labels) ? [number] : [])),
      startMs,
      endMs,
    })),
  );
  if (!ranges) return undefined;
  const isExcluded = new Uint8Array(rows.count);
  let count = 0;
  for (let row = 0; row < rows.count; row++) {
    if (!ranges.isDeleted(rows.series[row]!, rows.timeMs[row]!)) continue;
    isExcluded[row] = 1;
    count++;
  }
  return count === 0 ? undefined : { isExcluded, count };
}
