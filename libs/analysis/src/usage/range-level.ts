/*
 * Turns the usage of a range into the numbers that the UI shows. A gauge is a profile type of
 * snapshots, such as the live heap. Each snapshot is weighted by its effective duration: the time
 * until the next one is due. `gaugeUnitMs` is the duration that has the weight 1.
 */
import { DEFAULT_INTERVAL_MS } from "@hearth/profile/cadence";
import { DAY_MS } from "@hearth/runtime/time-units";

import type { TimeGrid, Usage } from "./usage.ts";

/** By default, a gauge's profile with this effective duration has the weight 1. */
export const GAUGE_UNIT_MS: number = DEFAULT_INTERVAL_MS;

/**
 * From this many profiles on, `gaugeUnitMs` is rounded, so that a refresh can use cached results.
 */
const MANY_PROFILES = 100;

export interface RangeTerms {
  readonly grid: TimeGrid;
  /** The time that rates are divided by. See docs/concepts/charts.md#rates. */
  readonly divisorMs: number;
  /** The effective duration that had the weight 1. */
  readonly gaugeUnitMs?: number | undefined;
}

/**
 * Returns the value per second. For a gauge, it returns the time-weighted mean of its chart's
 * points, each of which is a mean per instance.
 */
export function rangeLevelOf(
  { total, sums, counts }: Usage,
  { grid, divisorMs, gaugeUnitMs = GAUGE_UNIT_MS }: RangeTerms,
  isGauge: boolean,
): number {
  if (!isGauge) return total && total / (divisorMs / 1000);
  let [mean, presentMs] = [0, 0];
  // If instances come and go, the mean depends a little on the steps, so we use those of a chart.
  const points = Map.groupBy(counts.keys(), (step) =>
    Math.floor(((step + 0.5) * MAX_CHART_STEPS) / grid.stepCount),
  );
  for (const steps of points.values()) {
    const sumOf = (values: readonly number[]): number => steps.reduce((sum, step) => sum + values[step]!, 0);
    const ownMs = Math.min(steps.length * grid.stepMs, sumOf(counts) * gaugeUnitMs);
    if (ownMs === 0) continue;
    presentMs += ownMs;
    mean += (sumOf(sums) / sumOf(counts) - mean) * (ownMs / presentMs);
  }
  // A steady 100 must not come out as 99.99999999999999.
  return Number(mean.toPrecision(12));
}

/**
 * Returns the mean effective duration of a gauge's profiles. If that has the weight 1, a single
 * snapshot keeps its values, and steady uploads simply add up.
 */
export function gaugeUnitOf({ profileCount, wholeCount }: Usage): number {
  const meanMs = (GAUGE_UNIT_MS * profileCount) / wholeCount || GAUGE_UNIT_MS;
  return Number(meanMs.toPrecision(wholeCount < MANY_PROFILES ? 12 : 3));
}

export const MAX_CHART_STEPS = 100;
const STEPS_MS = [0.25, 0.5, 1, 2, 4, 5, 10, 15, 30, 60, 120, 240, 480, 1440].map(
  (minutes) => minutes * 60_000,
);

/**
 * Picks a chart's step. The step is a multiple of the interval between profiles. Otherwise, steps
 * would hold different numbers of profiles, and the line of a steady service would zigzag.
 */
export function stepFor(lengthMs: number, intervalMs: number): number {
  const leastMs = lengthMs / MAX_CHART_STEPS;
  const roundMs = STEPS_MS.find((stepMs) => stepMs >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  const unitMs = Math.max(1, Math.round(Math.min(intervalMs, lengthMs / 2) / 1000)) * 1000;
  return roundMs % unitMs === 0 ? roundMs : Math.ceil(leastMs / unitMs) * unitMs;
}
