import type { TimeGrid } from "@hearth/analysis";
import { between, mean, median, present } from "@hearth/analysis/statistics";

import type { MeasuredPeriod } from "./change-report.ts";

/** A half-open range of a timeline's points. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * A service's usage level (value per second, or a gauge's mean per instance) over time, with one
 * point for each step of the grid in which the service was active. Steps in gaps and around
 * restarts have no point.
 */
export interface Timeline {
  readonly grid: TimeGrid;
  /** The step of the grid that each point belongs to. */
  readonly steps: readonly number[];
  /**
   * The logarithm of each point's usage level, after division by the fleet trend (the movement that
   * most services share). On this scale, a rise and the fall that undoes it have the same size.
   */
  readonly values: readonly number[];
  /** The measured usage level in every step of the grid, or NaN. */
  readonly levels: readonly number[];
  /** The number of points that one profile covers, at least 1. */
  readonly pointsPerProfile: number;
}

export function timelineOf(
  { levels, intervalMs }: { readonly levels: readonly number[]; readonly intervalMs: number },
  trend: readonly number[],
  grid: TimeGrid,
): Timeline {
  const steps = levels.map((_, step) => step).filter((step) => levels[step]! > 0);
  const values = steps.map((step) => Math.log(levels[step]! / trend[step]!));
  return { grid, steps, values, levels, pointsPerProfile: Math.max(1, Math.round(intervalMs / grid.stepMs)) };
}

/** Removes the spans from a timeline, as if they were gaps. */
export function without(line: Timeline, spans: readonly Span[]): Timeline {
  const isKept = (_: number, point: number): boolean =>
    !spans.some(({ start, end }) => point >= start && point < end);
  return { ...line, steps: line.steps.filter(isKept), values: line.values.filter(isKept) };
}

export function timeOf({ grid, steps }: Timeline, point: number): number {
  return grid.startMs + steps[point]! * grid.stepMs;
}

/** Returns the first point that ends after `timeMs`, or the number of points. */
export function pointAt(line: Timeline, timeMs: number): number {
  const point = line.steps.findIndex((_, i) => timeOf(line, i) + line.grid.stepMs > timeMs);
  return point < 0 ? line.steps.length : point;
}

/**
 * Converts minutes to a number of points. The result covers at least `minProfiles` profile
 * intervals, so that it includes enough independent measurements even if profiles are rare.
 */
export function pointsIn(line: Timeline, minutes: number, minProfiles: number): number {
  return Math.max(Math.round((minutes * 60_000) / line.grid.stepMs), minProfiles * line.pointsPerProfile);
}

/**
 * Returns the time range and the mean usage level of a span. The level is not divided by the fleet
 * trend, so it matches what a user sees when comparing profiles from the same period.
 */
export function measure(line: Timeline, { start, end }: Span): MeasuredPeriod {
  return {
    startMs: timeOf(line, start),
    endMs: timeOf(line, end - 1) + line.grid.stepMs,
    level: mean(line.levels.slice(line.steps[start], line.steps[end - 1]! + 1)),
  };
}

/**
 * The minimum number of services from which a trend is computed. With fewer services, a change in
 * one or two of them would look like a trend.
 */
export const MIN_FLEET_SIZE = 5;

/**
 * Measures how all services move together, for example with the time of day. Each service's usage
 * levels (such as its CPU time per second in each time step) are divided by that service's mean
 * level, and the trend in a step is the median of these ratios. With fewer than
 * {@link MIN_FLEET_SIZE} services, the trend is always 1.
 */
export function fleetTrend(services: readonly (readonly number[])[], stepCount: number): number[] {
  const means = services.map(mean);
  const medians = Array.from({ length: stepCount }, (_, step) => {
    const relative = services.map((levels, i) => levels[step]! / means[i]!).filter((value) => value > 0);
    return relative.length < MIN_FLEET_SIZE ? NaN : median(relative);
  });
  // Each step is smoothed with its two neighbors. While too few services are running, the trend
  // keeps its latest value, because a jump in the trend would look like a change in every service.
  let latest = present(medians)[0] ?? 1;
  return medians.map((_, step) => (latest = median(between(medians, step - 1, step + 2)) || latest));
}
