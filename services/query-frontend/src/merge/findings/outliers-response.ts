import { isGauge, type TimeGrid } from "@hearth/analysis/usage";
import { findOutliers, type Outlier, type OutlierReport } from "@hearth/findings";

import { type Matcher, PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import { type ReportedPoints, ReportedSeries } from "../time-series/reported-series.ts";

export interface OutliersTask {
  /** Encoded `TimeSeriesReport` messages, with a series for each instance and profile type. */
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
  /** The start of the requested range. The grid may start before or after it. */
  readonly fromMs: number;
  /**
   * The selector's matchers that name instances, such as `pod="a"`. All instances are compared with
   * each other, but only the matching ones are reported.
   */
  readonly picked: readonly Matcher[];
}

/** Builds the response of `ListOutliers`. */
export function reportOutliers({ reports, grid, fromMs, picked }: OutliersTask): OutlierReport {
  const reported = new ReportedSeries(reports);
  const instances = Array.from(reported.numbers(), (series) => {
    const labels = Object.fromEntries(reported.labelsOf(series).map(({ name, value }) => [name, value]));
    const isHeap = isGauge(labels[PROFILE_TYPE_LABEL] ?? "");
    return { labels, levels: levelsOf(reported.pointsOf(series), grid, isHeap) };
  });
  const wanted = instances.filter(({ labels }) =>
    picked.every(({ name = "", value }) => (labels[name] ?? "") === value),
  );
  const isWanted = ({ label, instance, endMs }: Outlier): boolean =>
    endMs > fromMs && wanted.some(({ labels }) => labels[label] === instance);
  return {
    outliers: findOutliers(instances, grid).filter(isWanted),
    comparedFromMs: grid.startMs > fromMs ? grid.startMs : 0,
  };
}

/** Returns each step's value per second, or its mean for a heap. An empty step is NaN. */
function levelsOf({ buckets, sums, counts }: ReportedPoints, grid: TimeGrid, isHeap: boolean): number[] {
  const totals = Array<number>(grid.stepCount).fill(0);
  const divisors = new Float64Array(grid.stepCount);
  for (let i = 0; i < buckets.length; i++) {
    const step = buckets[i]!;
    totals[step]! += sums[i]!;
    divisors[step] = isHeap ? divisors[step]! + counts[i]! : grid.stepMs / 1000;
  }
  return totals.map((total, step) => (divisors[step]! > 0 ? total / divisors[step]! : NaN));
}
