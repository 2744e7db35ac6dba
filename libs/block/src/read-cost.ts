/**
 * Predicts the CPU time of a query from metadata, in milliseconds. The same data must always get
 * the same plan, so these are fixed figures. They were measured with `npm run bench -- aging`.
 */
import type { DatasetCounts } from "./codec/dataset-payload.ts";

const NANOS = { row: 1000, series: 3000, value: 20, decodedStack: 80, summedStack: 200, symbolByte: 10 };

/** Predicts the CPU time, in milliseconds, for adding up the totals of all rows. */
export function rowsCostMs({
  rowCount,
  seriesCount,
}: Pick<DatasetCounts, "rowCount" | "seriesCount">): number {
  return (NANOS.row * rowCount + NANOS.series * seriesCount) / 1e6;
}

/**
 * Predicts the CPU time, in milliseconds, for a flame graph of a dataset.
 *
 * @param share - the share of the values that is selected, from 0 to 1. All must be decoded, but
 *   only these become part of a tree. They use a larger share of the stack traces, which we
 *   estimate as `sqrt(share)`.
 */
export function samplesCostMs(
  { sampleCount, stacktraceCount, symbolBytes }: Omit<DatasetCounts, "rowCount" | "seriesCount">,
  share = 1,
): number {
  const perStack = NANOS.decodedStack + Math.sqrt(share) * NANOS.summedStack;
  return (NANOS.value * sampleCount + perStack * stacktraceCount + NANOS.symbolByte * symbolBytes) / 1e6;
}

/**
 * Downsampled data keeps only some samples, and its sampling interval is the largest value that one
 * of them stands for. The planner predicts a query's cost for each of these intervals. They rise
 * from 1 to 2^53 in steps of √2.
 */
export const SAMPLING_INTERVALS: readonly number[] = Array.from({ length: 107 }, (_, i) => 2 ** (i / 2));
