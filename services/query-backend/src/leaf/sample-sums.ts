import { grown } from "@hearth/columns";
import type { Rollup } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type { SamplePredicate } from "./select-samples.ts";

/**
 * A local copy of `WORD` from `@hearth/columns`. Reading the imported binding for every
 * sample makes summing 10% slower.
 */
const WORD = 2 ** 52;
const LARGEST_HIGH = 2 ** 11 - 1;

/** The parts of a dataset that are needed to sum its samples. */
export interface SampledDataset {
  readonly rows: RowColumns;
  readonly samples: SampleColumns;
  /** Maps each of the dataset's stack traces to its index in the shared table. */
  readonly numberOf: Uint32Array;
  /** Has a 1 for each stack trace that is summed. Undefined if all are. */
  readonly kept: Uint8Array | undefined;
  readonly inSpan: SamplePredicate;
}

/** Some sums, as parallel arrays: the index in the shared table, and the parts of the value. */
export type TakenSums = {
  readonly numbers: Uint32Array;
  readonly low: Float64Array;
  readonly high: Float64Array | undefined;
};

/**
 * Accumulates the sample values for one query. It keeps one sum for each entry in a shared table,
 * where an entry is either a `SharedTree` node or a `SharedSymbols` stack trace.
 */
export class SampleSums {
  low: Float64Array = new Float64Array(0);
  high: Float64Array | undefined;
  /** One flag per table entry, set to 1 once a value has been added to that entry. */
  #touched = new Uint8Array(0);

  /**
   * Grows the arrays to hold `count` sums. Pass the current number of entries in the shared table.
   */
  reserve(count: number): void {
    this.low = grown(this.low, count);
    this.#touched = grown(this.#touched, count);
    if (this.high) this.high = grown(this.high, count);
  }

  /**
   * Adds the matching samples from the `selected` rows. Call {@link reserve} first.
   *
   * @returns the number of samples read.
   */
  addRows(dataset: SampledDataset, selected: Uint32Array): number {
    const { rows } = dataset;
    let sampleCount = 0;
    for (const row of selected) {
      const start = rows.firstSample[row]!;
      const end = rows.firstSample[row + 1]!;
      addSamples(this, dataset, start, end);
      sampleCount += end - start;
    }
    return sampleCount;
  }

  /**
   * Adds a rollup's precomputed sums. Call {@link reserve} first.
   *
   * @param numberOf - maps each of the dataset's stack traces to its index in the shared table.
   * @param kept - see {@link SampledDataset.kept}.
   * @returns the number of sums read.
   * @throws {DataLossError} if the rollup refers to a stack trace that is not in the dataset.
   */
  addRollup({ stacktrace, value: { low, high } }: Rollup, numberOf: Uint32Array, kept?: Uint8Array): number {
    const count = stacktrace.length;
    // The stack trace indexes are sorted in ascending order, so only the last one needs a bounds
    // check.
    if (count > 0 && stacktrace[count - 1]! >= numberOf.length)
      throw new DataLossError("block is damaged: stack trace out of range: section=rollup");
    for (let i = 0; i < count; i++) {
      if (kept && kept[stacktrace[i]!] === 0) continue;
      this.add(numberOf[stacktrace[i]!]!, low[i]!, high ? high[i]! : 0);
    }
    return count;
  }

  /** Adds sums that were taken earlier, and returns their number. Call {@link reserve} first. */
  addTaken({ numbers, low, high }: TakenSums): number {
    for (let i = 0; i < numbers.length; i++) this.add(numbers[i]!, low[i]!, high ? high[i]! : 0);
    return numbers.length;
  }

  /**
   * Returns the sums that have been added, and starts again from zero.
   *
   * @param candidates - includes the index of every sum that has been added.
   */
  take(candidates: Uint32Array): TakenSums {
    const touched = this.#touched;
    const found = new Uint32Array(candidates.length);
    let count = 0;
    for (let i = 0; i < candidates.length; i++) {
      const number = candidates[i]!;
      if (touched[number] === 1) found[count++] = number;
      touched[number] = 0;
    }
    const numbers = found.slice(0, count);
    return { numbers, low: takeValues(this.low, numbers), high: this.high && takeValues(this.high, numbers) };
  }

  /**
   * Adds the value `high · 2^52 + low` to the sum at index `number`. As in `ExactSums`, the sum is
   * clamped to the largest signed 64-bit integer. Call {@link reserve} first.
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
   * Returns every node that has a value, along with all of its ancestors, in ascending order. The
   * root is always included.
   *
   * @param parents - the parent of each node. A parent must have a lower index than its children.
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

function takeValues(values: Float64Array, numbers: Uint32Array): Float64Array {
  const taken = new Float64Array(numbers.length);
  for (let i = 0; i < numbers.length; i++) {
    taken[i] = values[numbers[i]!]!;
    values[numbers[i]!] = 0;
  }
  return taken;
}

function addSamples(sums: SampleSums, dataset: SampledDataset, start: number, end: number): void {
  const { samples, numberOf, kept, inSpan } = dataset;
  const { low, high } = samples.value;
  for (let sample = start; sample < end; sample++) {
    const stacktrace = samples.stacktrace[sample]!;
    if ((kept && kept[stacktrace] === 0) || (inSpan && !inSpan(sample))) continue;
    sums.add(numberOf[stacktrace]!, low[sample]!, high ? high[sample]! : 0);
  }
}
