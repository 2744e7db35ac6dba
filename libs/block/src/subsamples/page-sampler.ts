import { labelValue } from "@hearth/labels";
import type { SamplePage, Series } from "@hearth/profile";
import { PROFILE_TYPE_LABEL } from "../block-meta.ts";
import { RetainedSampleList, seedOf } from "./retained-samples.ts";

/**
 * The finest subsample (random selection of the samples) of a block retains one sample for this
 * many values, up to about `MAX_RETAINED_SAMPLES` in all.
 */
const DOWNSAMPLING_FACTOR = 16;
export const MAX_RETAINED_SAMPLES = 2 ** 20;

/** Returns about how many samples the finest subsample of a dataset retains at most. */
export function finestRetainedCount(valueCount: number): number {
  // See `retainedCountsOf` for the factor of 2.
  return Math.min(MAX_RETAINED_SAMPLES, (2 * valueCount) / DOWNSAMPLING_FACTOR);
}

/**
 * Returns how many samples each profile type retains. The sampling error depends only on that
 * number, so a type with few values, such as locks, gets as many as the average type. That less
 * than doubles the sum.
 */
export function retainedCountsOf(
  valueCounts: readonly number[],
  {
    downsamplingFactor,
    minPerType,
    maxInAll,
  }: Record<"downsamplingFactor" | "minPerType" | "maxInAll", number>,
): number[] {
  const mean = valueCounts.reduce((sum, count) => sum + count, 0) / valueCounts.length;
  const wanted = valueCounts.map((count) => Math.max(minPerType, Math.max(count, mean) / downsamplingFactor));
  const scale = Math.min(1, maxInAll / wanted.reduce((sum, count) => sum + count, 0));
  return wanted.map((count) => scale * count);
}

/**
 * Draws the finest subsample of a dataset while its pages pass. The totals are not known until the
 * end, so the sampling interval (the value that one retained sample stands for) follows the mean of
 * the values so far.
 */
export class PageSampler {
  readonly retained = new RetainedSampleList();
  readonly #valueCount: number;
  readonly #types = new Map<
    string,
    { total: number; valueCount: number; rowCount: number; samplingInterval: number }
  >();

  /** @param valueCount - an upper bound on the values of the dataset. */
  constructor(valueCount: number) {
    this.#valueCount = valueCount;
  }

  /** Returns a function to call for each selected row. See {@link RetainedSampleList.draw}. */
  open(
    { rows, selected, samples }: SamplePage,
    series: readonly Series[],
  ): (row: number, key: number, order: Uint32Array) => void {
    const typeOf = (row: number) => {
      const name = labelValue(series[rows.series[row]!]!.labels, PROFILE_TYPE_LABEL);
      if (!this.#types.has(name))
        this.#types.set(name, { total: 0, valueCount: 0, rowCount: 0, samplingInterval: 0 });
      return this.#types.get(name)!;
    };
    for (const row of selected) {
      const type = typeOf(row);
      type.total += rows.total.low[row]!;
      type.valueCount += rows.firstSample[row + 1]! - rows.firstSample[row]!;
    }
    this.#updateSamplingIntervals();
    return (row, key, order) => {
      const type = typeOf(row);
      // If values keep growing, the interval lags behind and too many samples are retained. To
      // bound the memory, each further row then retains only one.
      const isCoarsest = this.retained.count > 2 * MAX_RETAINED_SAMPLES || rows.total.high?.[row];
      const samplingInterval = isCoarsest ? Infinity : type.samplingInterval;
      const seed = seedOf(rows, row, type.rowCount++);
      this.retained.draw(samples, { key, first: rows.firstSample[row]!, order }, { samplingInterval, seed });
    };
  }

  #updateSamplingIntervals(): void {
    const types = [...this.#types.values()].filter(({ valueCount }) => valueCount > 0);
    const valueCounts = types.map(({ valueCount }) => valueCount);
    const seenShare = valueCounts.reduce((sum, count) => sum + count, 0) / this.#valueCount;
    const limits = {
      downsamplingFactor: DOWNSAMPLING_FACTOR,
      minPerType: 0,
      maxInAll: seenShare * MAX_RETAINED_SAMPLES,
    };
    for (const [i, count] of retainedCountsOf(valueCounts, limits).entries())
      types[i]!.samplingInterval = types[i]!.total / count;
  }
}
