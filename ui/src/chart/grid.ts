import type { TimeGrid } from "@hearth/analysis";

import type { TimeRange } from "../time/time-range.ts";

const MAX_STEP_COUNT = 100;
const DAY_MS = 86_400_000;
const STEPS_MS = [0.25, 0.5, 1, 2, 4, 5, 10, 15, 30, 60, 120, 240, 1440].map((minutes) => minutes * 60_000);

/**
 * Picks a chart's step. The step is a multiple of the interval between profiles. Otherwise, steps
 * would hold different numbers of profiles, and the line of a steady service would zigzag.
 */
export function stepFor(lengthMs: number, intervalMs: number): number {
  const leastMs = lengthMs / MAX_STEP_COUNT;
  const roundMs = STEPS_MS.find((stepMs) => stepMs >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  const unitMs = Math.max(1, Math.round(Math.min(intervalMs, lengthMs / 2) / 1000)) * 1000;
  return roundMs % unitMs === 0 ? roundMs : Math.ceil(leastMs / unitMs) * unitMs;
}

/** Returns the steps that begin within a range. Each step begins at a multiple of its length. */
export function gridFor({ fromMs, toMs }: TimeRange, intervalMs: number): TimeGrid {
  const stepMs = stepFor(toMs - fromMs, intervalMs);
  const end = Math.ceil(toMs / stepMs);
  const start = Math.min(Math.ceil(fromMs / stepMs), end - 1);
  return { startMs: start * stepMs, stepMs, stepCount: end - start };
}

/** Returns the time range from one step to another, including both. Their order does not matter. */
export function rangeOfSteps({ startMs, stepMs }: TimeGrid, first: number, last: number): TimeRange {
  return {
    fromMs: startMs + Math.min(first, last) * stepMs,
    toMs: startMs + (Math.max(first, last) + 1) * stepMs,
  };
}

/** Returns a time's position on the grid, from 0 at the start to 1 at the end. */
export function fractionAt({ startMs, stepMs, stepCount }: TimeGrid, timeMs: number): number {
  return Math.max(0, Math.min(1, (timeMs - startMs) / (stepMs * stepCount)));
}
