import { NO_PROFILES } from "../usage/no-profiles.ts";
import type { TimeGrid } from "../usage/usage.ts";

/** Values in each step of a grid. */
export interface StepSums {
  /** Profiles count whether or not they contain any of the functions. */
  readonly profileCounts: Float64Array;
  readonly totals: Float64Array;
  readonly functions: readonly { readonly name: string; readonly sums: Float64Array }[];
}

/** Holds the inputs for turning sums into levels. */
export interface HistoryTimes {
  readonly grid: TimeGrid;
  /** The half-open range that was read. It may cover only a part of the first and last step. */
  readonly startMs: number;
  readonly endMs: number;
  readonly intervalMs: number;
  /** The time from the first profile to the end of the last one. */
  readonly coveredMs: number;
}

export interface FunctionHistory {
  readonly name: string;
  readonly total: number;
  readonly points: readonly number[];
}

export interface HistoryReport {
  readonly startMs: number;
  readonly stepMs: number;
  readonly isGauge: boolean;
  readonly functions: readonly FunctionHistory[];
  readonly totalPoints: readonly number[];
}

/** Converts sums to levels: the value per second, or the mean per profile for a gauge. */
export function reportHistory(steps: StepSums, times: HistoryTimes, isGauge: boolean): HistoryReport {
  const levels = (sums: Float64Array): number[] =>
    Array.from(steps.profileCounts, (count, step) =>
      count === 0 ? NO_PROFILES : sums[step]! / (isGauge ? count : secondsOf(times, step)),
    );
  return {
    startMs: times.grid.startMs,
    stepMs: times.grid.stepMs,
    isGauge,
    functions: steps.functions.map(({ name, sums }) => ({
      name,
      total: sums.reduce((total, sum) => total + sum, 0),
      points: levels(sums),
    })),
    totalPoints: levels(steps.totals),
  };
}

/**
 * Returns the time that the profiles of a step stand for. It is less than the step if the range
 * ends within the step, or if the whole recording is shorter than a step.
 */
function secondsOf({ grid, startMs, endMs, intervalMs, coveredMs }: HistoryTimes, step: number): number {
  const fromMs = grid.startMs + step * grid.stepMs;
  const readMs = Math.min(endMs, fromMs + grid.stepMs) - Math.max(startMs, fromMs);
  return Math.min(grid.stepMs, Math.max(intervalMs, Math.min(readMs, coveredMs))) / 1000;
}
