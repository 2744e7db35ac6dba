import { compareLabels } from "../label-set.ts";
import type { Labels } from "../label.ts";

/** The totals and labels of some series, by their numbers. */
export interface RankedSeries {
  readonly totals: Float64Array;
  readonly labelsOf: (series: number) => Labels;
}

/**
 * Sorts series by descending total and then by labels, and returns the first `limit`, or all if
 * that is 0. Labels are built only for the series whose total is large enough to be returned.
 */
export function largestSeries(
  series: Uint32Array,
  { totals, labelsOf }: RankedSeries,
  limit: number,
): number[] {
  const count = limit > 0 ? Math.min(limit, series.length) : series.length;
  const smallest = Float64Array.from(series, (one) => totals[one]!).sort()[series.length - count]!;
  const candidates = series.filter((one) => totals[one]! >= smallest);
  return Array.from(candidates, (one) => ({ one, labels: labelsOf(one) }))
    .sort((a, b) => totals[b.one]! - totals[a.one]! || compareLabels(a.labels, b.labels))
    .slice(0, count)
    .map(({ one }) => one);
}
