import { InvalidArgumentError } from "@hearth/errors";
import type { QueryLimits } from "@hearth/limits";

import type { QueryWarnings } from "../query-warnings.ts";
import { durationText } from "./duration-text.ts";

/**
 * A time range in Unix milliseconds. Both ends are inclusive. A profile's time counts as its whole
 * millisecond, so that the profile is found at the time that results show for it.
 */
export interface QueryRange {
  readonly startMs: number;
  readonly endMs: number;
}

/** The start and end of a request, in Unix milliseconds. 0 means that the client set none. */
export interface RequestedTimes {
  readonly start: bigint;
  readonly end: bigint;
}

/** A range that is as long as the lookback is slightly too old by the time that it arrives. */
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
