import type { QueryRange, RequestedTimes } from "@hearth/analysis/selections";
import { InvalidArgumentError } from "@hearth/errors";
import type { QueryLimits } from "@hearth/limits";

import type { QueryWarnings } from "../query-context.ts";

export type { QueryRange, RequestedTimes };

/**
 * A request for exactly the lookback period starts slightly too early by the time that it arrives.
 * Up to this much, but at most 1% of the period, is clipped without a warning.
 */
const LOOKBACK_SLACK_MS = 60_000;

/**
 * Validates the requested time range and clips its start to the tenant's lookback limit, with a
 * warning.
 *
 * @returns the range to query, or undefined if the whole range is older than the lookback limit. In
 *   that case, the caller should return an empty result.
 * @throws {InvalidArgumentError} if the start or end is missing, the start is after the end, or the
 *   range is too long.
 */
export function queriedRange(
  { start, end }: RequestedTimes,
  limits: Pick<QueryLimits, "maxQueryLengthMs" | "maxQueryLookbackMs">,
  nowMs: number,
  warnings: QueryWarnings,
): QueryRange | undefined {
  if (start === 0n || end === 0n) throw missingTimes({ start, end }, nowMs);
  if (start > end) {
    throw new InvalidArgumentError(
      `query start time is after end time: start=${start} end=${end} (Unix milliseconds)`,
    );
  }
  const oldestMs = limits.maxQueryLookbackMs > 0 ? nowMs - limits.maxQueryLookbackMs : -Infinity;
  const endMs = millisOf(end);
  const startMs = Math.max(millisOf(start), oldestMs);
  const slackMs = Math.min(LOOKBACK_SLACK_MS, limits.maxQueryLookbackMs / 100);
  if (Math.min(millisOf(start) + slackMs, endMs) < oldestMs) {
    warnings.add(
      `profiles older than ${durationText(limits.maxQueryLookbackMs)} are left out: ` +
        "raise max_query_lookback (-querier.max-query-lookback) to see them",
    );
  }
  if (endMs < oldestMs) return undefined;
  if (limits.maxQueryLengthMs > 0 && endMs - startMs > limits.maxQueryLengthMs) {
    throw new InvalidArgumentError(
      `the query time range exceeds the limit: it is ${durationText(endMs - startMs)} long, and the limit is ` +
        `${durationText(limits.maxQueryLengthMs)}. Query a shorter range, or raise max_query_length ` +
        "(-querier.max-query-length)",
    );
  }
  return { startMs, endMs };
}

function missingTimes({ start, end }: RequestedTimes, nowMs: number): InvalidArgumentError {
  const missing = [...(start === 0n ? ["start"] : []), ...(end === 0n ? ["end"] : [])].join(" and ");
  const example = lastHour(nowMs);
  return new InvalidArgumentError(
    `missing time range in the query: set ${missing}, in Unix milliseconds. ` +
      `The last hour is {"start": "${example.start}", "end": "${example.end}"}`,
  );
}

/**
 * Converts a timestamp to a number, clamped to the safe integer range. Some clients send extreme
 * timestamps to query all data. Without clamping, those values would overflow 64 bits when they are
 * rounded up or extended by a step.
 */
function millisOf(time: bigint): number {
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number(time), Number.MAX_SAFE_INTEGER));
}

/** Returns the hour before `nowMs`, which is the default for a request without a time range. */
export function lastHour(nowMs: number): RequestedTimes {
  return { start: BigInt(nowMs - 3_600_000), end: BigInt(nowMs) };
}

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

const UNITS: readonly (readonly [unit: string, sizeMs: number])[] = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
  ["ms", 1],
];

/** Formats a duration as in settings, such as `7d`, `1d12h` or `1m30s`. */
export function durationText(durationMs: number): string {
  let rest = durationMs;
  let text = "";
  for (const [unit, sizeMs] of UNITS) {
    const count = Math.floor(rest / sizeMs);
    if (count > 0) text += `${count}${unit}`;
    rest %= sizeMs;
  }
  return text === "" ? "0s" : text;
}
