import type { TimeGrid } from "@hearth/analysis";
import { between, mean, median, present } from "@hearth/analysis/statistics";

import type { MeasuredPeriod } from "../changes/change-report.ts";
import { ANOMALY } from "../thresholds.ts";

/** A half-open range of a timeline's points. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * The level (value per second, or a gauge's mean per instance) of one place over time. It has a
 * point for each step of the grid in which the level is known.
 */
export interface Timeline {
  readonly grid: TimeGrid;
  /** The step of the grid that each point belongs to. */
  readonly steps: readonly number[];
  /** The measured level of each point. */
  readonly levels: readonly number[];
  /**
   * The logarithm of each point's level. On this scale, a rise and the fall that undoes it have the
   * same size.
   */
  readonly values: readonly number[];
  /** The number of points that one profile covers, at least 1. */
  readonly pointsPerProfile: number;
}

export interface TimelineSource {
  readonly grid: TimeGrid;
  readonly intervalMs: number;
  /** The level in each step of the grid, or NaN. */
  readonly levels: readonly number[];
  /** This is added to each level, so that noise around zero does not become a large factor. */
  readonly offset: number;
}

export function timelineOf({ grid, intervalMs, levels, offset }: TimelineSource): Timeline {
  const line = { steps: [] as number[], levels: [] as number[], values: [] as number[] };
  for (const [step, level] of levels.entries()) {
    const value = Math.log(level + offset);
    if (!Number.isFinite(value)) continue;
    line.steps.push(step);
    line.levels.push(level);
    line.values.push(value);
  }
  return { grid, ...line, pointsPerProfile: Math.max(1, Math.round(intervalMs / grid.stepMs)) };
}

export function timeOf({ grid, steps }: Timeline, point: number): number {
  return grid.startMs + steps[point]! * grid.stepMs;
}

/**
 * Converts a duration to a number of points. The result covers at least `minProfiles` profile
 * intervals, so that it includes enough independent measurements even if profiles are rare.
 */
export function pointsIn(line: Timeline, durationMs: number, minProfiles = 1): number {
  return Math.max(Math.round(durationMs / line.grid.stepMs), minProfiles * line.pointsPerProfile);
}

/** Returns the time range and the mean level of some points, which must be in ascending order. */
export function measure(line: Timeline, points: readonly number[]): MeasuredPeriod {
  return {
    startMs: timeOf(line, points[0]!),
    endMs: timeOf(line, points.at(-1)!) + line.grid.stepMs,
    level: mean(points.map((point) => line.levels[point]!)),
  };
}

export function pointsWithin({ start, end }: Span): number[] {
  return Array.from({ length: end - start }, (_, i) => start + i);
}

type Period = Omit<MeasuredPeriod, "level">;

/** Picks the steps that overlap a period from a level that is given for each step of `grid`. */
export function levelsDuring(
  levels: readonly number[],
  grid: TimeGrid,
  { startMs, endMs }: Period,
): number[] {
  const stepOf = (timeMs: number): number => (timeMs - grid.startMs) / grid.stepMs;
  return between(levels, Math.floor(stepOf(startMs)), Math.ceil(stepOf(endMs)));
}

/** Returns the mean of {@link levelsDuring}, or NaN if none of them is known. */
export function meanDuring(levels: readonly number[], grid: TimeGrid, period: Period): number {
  return mean(levelsDuring(levels, grid, period));
}

/**
 * Measures how all services move together, for example with the time of day. Each service's levels
 * are divided by that service's mean level, and the trend in a step is the median of these ratios.
 * With too few services, the trend is always 1.
 */
export function fleetTrend(services: readonly (readonly number[])[], stepCount: number): number[] {
  const means = services.map(mean);
  const medians = Array.from({ length: stepCount }, (_, step) => {
    const relative = services.map((levels, i) => levels[step]! / means[i]!).filter((value) => value > 0);
    return relative.length < ANOMALY.minFleetSize ? NaN : median(relative);
  });
  // While too few services are running, the trend keeps its latest value, because a jump in the
  // trend would look like a change in every service.
  let latest = present(medians)[0] ?? 1;
  return medians.map((value) => (latest = value || latest));
}
