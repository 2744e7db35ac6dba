import { InvalidArgumentError } from "@hearth/errors";

import { durationText } from "./duration-text.ts";
import type { TimeRange } from "./time-range.ts";

/**
 * Converts a step to whole milliseconds.
 *
 * @param stepSeconds - may have a fraction.
 * @throws {InvalidArgumentError} if the step is not a number or is less than a millisecond.
 */
export function queriedStepMs(stepSeconds: number): number {
  // Truncated to nanoseconds, then to milliseconds, as in Pyroscope.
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
 * Removes an incomplete step from the end of the range. Its point would look like a sudden drop.
 */
export function wholeSteps({ startMs, endMs }: TimeRange, stepMs: number): TimeRange {
  return { startMs, endMs: endMs - ((endMs - startMs) % stepMs) };
}

/** @throws {InvalidArgumentError} if the range has more than `maxPoints` steps. */
export function checkPointCount(range: TimeRange, stepMs: number, maxPoints: number): void {
  const points = Math.floor((range.endMs - range.startMs) / stepMs) + 1;
  if (points <= maxPoints) return;
  throw new InvalidArgumentError(
    `the step is too small for the time range: a step of ${durationText(stepMs)} gives ${points} points, and the limit is ` +
      `${maxPoints} (-query-frontend.max-points-per-series). Use a larger step or a shorter range`,
  );
}
