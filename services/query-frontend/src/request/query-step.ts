import { InvalidArgumentError } from "@hearth/errors";

import { durationText } from "./duration-text.ts";
import type { QueryRange } from "./time-range.ts";

/**
 * Converts a step in seconds, which may be fractional, to whole milliseconds.
 *
 * @throws {InvalidArgumentError} if the step is not a number, is less than a millisecond or is too
 *   large.
 */
export function queriedStepMs(stepSeconds: number): number {
  // Truncate to whole nanoseconds first and then to milliseconds, so that we round exactly as
  // Pyroscope does.
  const stepMs = Math.floor(Math.trunc(stepSeconds * 1e9) / 1e6);
  if (stepMs > Number.MAX_SAFE_INTEGER && Number.isFinite(stepSeconds)) {
    throw new InvalidArgumentError(
      `step is too large: got ${stepSeconds} seconds; use at most the length of the time range`,
    );
  }
  if (!Number.isSafeInteger(stepMs) || stepMs < 1) {
    throw new InvalidArgumentError(`step must be >= 1ms: got ${stepSeconds} seconds`);
  }
  return stepMs;
}

/**
 * Shortens the range to a whole number of steps. A partial final step would contain less data than
 * the others and show up as a sudden drop in the graph.
 */
export function wholeSteps({ startMs, endMs }: QueryRange, stepMs: number): QueryRange {
  return { startMs, endMs: endMs - ((endMs - startMs) % stepMs) };
}

/**
 * Checks that a time series with this range and step has at most `maxPoints` points.
 *
 * @throws {InvalidArgumentError} if there would be too many points.
 */
export function checkPointCount(range: QueryRange, stepMs: number, maxPoints: number): void {
  const points = Math.floor((range.endMs - range.startMs) / stepMs) + 1;
  if (points <= maxPoints) return;
  throw new InvalidArgumentError(
    `the step is too small for the time range: a step of ${durationText(stepMs)} gives ${points} points, and the limit is ` +
      `${maxPoints} (-query-frontend.max-points-per-series). Use a larger step or a shorter range`,
  );
}
