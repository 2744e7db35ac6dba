import { stepFor, type TimeGrid } from "@hearth/analysis";
import type { TimeRange } from "@hearth/reports/text/time-range";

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
