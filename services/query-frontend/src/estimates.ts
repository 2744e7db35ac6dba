import type { Estimate } from "@hearth/analysis/estimate";
import type { MatchedSum } from "@hearth/proto/hearth/query/v1";
import type { Stepwise } from "@hearth/runtime";

/**
 * An estimate is a result from a subset of the samples. These values tell how much of it remains
 * after filters by function and grouping, which determines its margin of error.
 */
export interface MatchedTotals {
  readonly isChart: boolean;
  /** The total of a flame graph, or the average point of a chart's smallest series. It may be 0. */
  readonly smallest: number;
  /** Like `smallest`, but ignores series with no samples in the subset. 0 if none has any. */
  readonly smallestNonZero: number;
}

/**
 * Adds up the sums that each leaf (one backend's share of the query) has matched. Returns undefined
 * if the query has no filter by function.
 *
 * @param maxSeries - how many of the largest series the result keeps, or 0 for all.
 */
export function* matchedTotalsOf(
  leaves: readonly (readonly MatchedSum[])[],
  maxSeries = 0,
): Stepwise<MatchedTotals | undefined> {
  const byKey = new Map<number, Omit<MatchedSum, "$typeName" | "key">>();
  for (const sums of leaves) {
    for (const sum of sums) {
      const known = byKey.get(sum.key) ?? { ...sum, total: 0, rowCount: 0 };
      byKey.set(sum.key, {
        total: known.total + sum.total,
        rowCount: known.rowCount + sum.rowCount,
        firstBucket: Math.min(known.firstBucket, sum.firstBucket),
        lastBucket: Math.max(known.lastBucket, sum.lastBucket),
      });
    }
    yield;
  }
  if (byKey.size === 0) return undefined;
  const kept = [...byKey.values()].sort((a, b) => b.total - a.total).slice(0, maxSeries || undefined);
  // Divide by the number of points. A series has at most one per step and one per row, however
  // short the steps are. A flame graph has a `rowCount` of 0, and counts as one point.
  const values = Float64Array.from(
    kept,
    ({ total, rowCount, firstBucket, lastBucket }) =>
      total / Math.min(rowCount || 1, lastBucket + 1 - firstBucket),
  ).sort();
  return {
    isChart: kept[0]!.rowCount > 0,
    smallest: values[0]!,
    smallestNonZero: values.find((value) => value > 0) ?? 0,
  };
}

/**
 * Returns the estimate for a sum of partial results. A sampling interval is the most that one
 * sample of the subset stands for, so the largest interval of any part bounds the error of the sum.
 * It is 0 if all parts are exact.
 */
export function joinEstimates(parts: readonly Estimate[]): Estimate {
  return {
    samplingInterval: Math.max(0, ...parts.map(({ samplingInterval }) => samplingInterval)),
    total: parts.reduce((sum, { total }) => sum + total, 0),
  };
}
