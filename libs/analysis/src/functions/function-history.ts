import { NO_PROFILES } from "../usage/coverage.ts";
import type { TimeGrid } from "../usage/usage.ts";
import { errorOf } from "../estimate.ts";

/**
 * The sums in each time step. For a gauge (such as the live heap), each snapshot's values are
 * multiplied by the milliseconds that it covers, so dividing by `instanceMs` gives the
 * time-weighted mean per instance. See docs/concepts/charts.md#gauges.
 */
export interface StepSums {
  /** 1 for each step that has profiles, whether or not they contain any of the functions. */
  readonly hasProfiles: Uint8Array;
  /** For a gauge, the time for which each instance was present, added up. */
  readonly instanceMs: Float64Array;
  readonly totals: Float64Array;
  readonly functions: readonly {
    readonly name: string;
    readonly sums: Float64Array;
  }[];
}

/** The times that are needed to turn sums into rates, or into a gauge's means per instance. */
export interface HistoryTimes {
  readonly grid: TimeGrid;
  /** The half-open range, from the tenant's first profile on. It may cut steps. */
  readonly startMs: number;
  readonly endMs: number;
  /** A gauge's snapshot that covers this much time has the weight 1. See `gaugeUnitOf`. */
  readonly gaugeUnitMs: number;
  /** Whether sums are not divided by time, as for a span or trace. */
  readonly levelsAreTotals?: boolean;
}

/**
 * The values in `[fromMs, beforeMs)` were estimated from some of the samples, each of which stands
 * for at most `samplingInterval`.
 */
export type EstimatedTime = Readonly<Record<"fromMs" | "beforeMs" | "samplingInterval", number>>;

export interface FunctionHistory {
  readonly name: string;
  readonly total: number;
  readonly points: readonly number[];
  readonly errors?: readonly number[];
}

export interface HistoryReport {
  readonly startMs: number;
  readonly stepMs: number;
  readonly isGauge: boolean;
  readonly levelsAreTotals?: boolean;
  readonly functions: readonly FunctionHistory[];
  readonly totalPoints: readonly number[];
}

/** Converts sums to levels: the value per second, or the mean per instance for a gauge. */
export function reportHistory(
  steps: StepSums,
  times: HistoryTimes,
  isGauge: boolean,
  estimates: readonly EstimatedTime[] = [],
): HistoryReport {
  const { startMs, stepMs } = times.grid;
  const unit = isGauge ? times.gaugeUnitMs : 1;
  const samplingIntervals = steps.totals.map((_, step) => {
    const own = estimates.filter(
      ({ fromMs, beforeMs }) => fromMs < startMs + (step + 1) * stepMs && beforeMs > startMs + step * stepMs,
    );
    // A gauge's sums are multiplied by time, so its sampling interval must be too.
    return Math.max(0, ...own.map(({ samplingInterval }) => samplingInterval)) * unit;
  });
  const errorsOf = (sums: Float64Array): number[] =>
    levels(sums.map((sum, step) => errorOf(sum, samplingIntervals[step]!))).map((error) =>
      Math.max(0, error),
    );
  const divisorOf = (step: number): number => {
    if (isGauge) return steps.instanceMs[step]! || 1;
    return times.levelsAreTotals ? 1 : secondsOf(times, step);
  };
  const levels = (sums: Float64Array): number[] =>
    Array.from(steps.hasProfiles, (has, step) => (has ? sums[step]! / divisorOf(step) : NO_PROFILES));
  return {
    startMs,
    stepMs,
    isGauge,
    ...(times.levelsAreTotals && { levelsAreTotals: true }),
    functions: steps.functions.map(({ name, sums }) => ({
      name,
      total: Math.round(sums.reduce((total, sum) => total + sum, 0) / unit),
      points: levels(sums),
      ...(estimates.length > 0 && { errors: errorsOf(sums) }),
    })),
    totalPoints: levels(steps.totals),
  };
}

/** Returns how much of a step lies within the range. */
function secondsOf({ grid, startMs, endMs }: HistoryTimes, step: number): number {
  const fromMs = grid.startMs + step * grid.stepMs;
  return (Math.min(endMs, fromMs + grid.stepMs) - Math.max(startMs, fromMs)) / 1000;
}
