import { grown } from "@hearth/arena";
import type { CallTree, Rollup } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type { SampleSelector } from "./leaf-request.ts";
import { spanPredicate, stacktracesBelowCallSite, type SamplePredicate } from "./select-samples.ts";

/**
 * Duplicates the constant in `@hearth/exact-integers`, because reading an import for each sample
 * makes summing 10% slower.
 */
const WORD = 2 ** 52;
const LARGEST_HIGH = 2 ** 11 - 1;

/** The parts of a dataset that are needed to sum its samples. */
export interface SampledDataset {
  readonly rows: RowColumns;
  readonly samples: SampleColumns;
  /** For each stack trace of the dataset, its number in the shared table. */
  readonly numberOf: Uint32Array;
  /** Only for queries with a call site. */
  readonly tree: CallTree | undefined;
}

/** Sums samples of one query by node of a `SharedTree` or by stack trace of `SharedSymbols`. */
export class SampleSums {
  low: Float64Array = new Float64Array(0);
  high: Float64Array | undefined;
  /** 1 for each number to which a value was added. */
  #touched = new Uint8Array(0);

  /** Grows the columns to `count` numbers, the current size of the shared table. */
  reserve(count: number): void {
    this.low = grown(this.low, count);
    this.#touched = grown(this.#touched, count);
    if (this.high) this.high = grown(this.high, count);
  }

  /**
   * Adds the samples of some rows. Call {@link reserve} first.
   *
   * @returns the number of samples read.
   */
  addRows(dataset: SampledDataset, selected: Uint32Array, selector: SampleSelector): number {
    const { rows, samples, tree } = dataset;
    const counts = spanPredicate(samples, selector);
    const below = stacktracesBelowCallSite(tree, selector.callSite);
    let sampleCount = 0;
    for (const row of selected) {
      const start = rows.firstSample[row]!;
      const end = rows.firstSample[row + 1]!;
      addSamples(this, dataset, { start, end, below, counts });
      sampleCount += end - start;
    }
    return sampleCount;
  }

  /**
   * Adds the sums of a rollup. Call {@link reserve} first.
   *
   * @param numberOf - for each stack trace, its number in the shared table.
   * @returns the number of sums read.
   * @throws {DataLossError} if the rollup names a stack trace that the dataset does not have.
   */
  addRollup({ stacktrace, value: { low, high } }: Rollup, numberOf: Uint32Array): number {
    const count = stacktrace.length;
    // Stack traces are ascending.
    if (count > 0 && stacktrace[count - 1]! >= numberOf.length)
      throw new DataLossError("block is damaged: stack trace out of range: section=rollup");
    for (let i = 0; i < count; i++) this.add(numberOf[stacktrace[i]!]!, low[i]!, high ? high[i]! : 0);
    return count;
  }

  /**
   * Adds `high · 2^52 + low`. Sums are clamped to the largest signed 64-bit integer, as in
   * `ExactSums`. Call {@link reserve} first.
   */
  add(number: number, low: number, high: number): void {
    this.#touched[number] = 1;
    const sum = this.low[number]! + low;
    if (sum < WORD && high === 0) {
      this.low[number] = sum;
      return;
    }
    this.high ??= new Float64Array(this.low.length);
    const carried = sum >= WORD;
    const sumHigh = this.high[number]! + high + (carried ? 1 : 0);
    const isTooLarge = sumHigh > LARGEST_HIGH;
    this.low[number] = isTooLarge ? WORD - 1 : carried ? sum - WORD : sum;
    this.high[number] = isTooLarge ? LARGEST_HIGH : sumHigh;
  }

  /**
   * Returns the root, the nodes with a value and all nodes between them, ascending.
   *
   * @param parents - parent of each node, which has a smaller number.
   */
  usedNodes(parents: Uint32Array): Uint32Array {
    const touched = this.#touched;
    let count = 1;
    for (let node = touched.length - 1; node > 0; node--) {
      if (touched[node] === 0) continue;
      touched[parents[node]!] = 1;
      count++;
    }
    const used = new Uint32Array(count);
    for (let node = 1, at = 1; node < touched.length; node++) if (touched[node] === 1) used[at++] = node;
    return used;
  }
}

/** Samples `[start, end)`, filtered by call site and by span or trace. */
interface SampleRange {
  readonly start: number;
  readonly end: number;
  readonly below: Uint8Array | undefined;
  readonly counts: SamplePredicate;
}

function addSamples(sums: SampleSums, { samples, numberOf }: SampledDataset, range: SampleRange): void {
  const { start, end, below, counts } = range;
  const { low, high } = samples.value;
  for (let sample = start; sample < end; sample++) {
    const stacktrace = samples.stacktrace[sample]!;
    if ((below && below[stacktrace] === 0) || (counts && !counts(sample))) continue;
    sums.add(numberOf[stacktrace]!, low[sample]!, high ? high[sample]! : 0);
  }
}
