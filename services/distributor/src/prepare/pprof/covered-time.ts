/*
 * Charts take a profile's timestamp as its start, and spread its values over its duration. However,
 * some senders stamp a profile with its end, and some state its duration only in the parameters of
 * the request: `from` and `until`, which we call its window.
 */
import { knownSampleType } from "@hearth/labels/known-types";
import type { Sender } from "@hearth/labels/senders";

import type { IngestHints, PrepareLimits } from "./prepare-input.ts";
import { END_OF_1970_UNIX_NANOS } from "./validate-profile.ts";

const NANOS_PER_SECOND = 1_000_000_000n;
/** The Go SDK rounds to its upload interval, which is rarely longer than this. */
const MAX_ROUNDING_NANOS = 300n * NANOS_PER_SECOND;
/** Queries count a longer profile within its first hour, which should be its most recent one. */
const MAX_LOOKBACK_MS = 3_600_000;
/** The share of the ingestion window that we may date a profile back. The rest allows for delays. */
const MAX_LOOKBACK_SHARE = 0.9;

export interface CoveredTime {
  readonly timeNanos: bigint;
  /** 0 if it is unknown. */
  readonly durationNanos: bigint;
  /** Whether `timeNanos` is still the end. Queries then date it back by the duration that they infer. */
  readonly isEnd?: boolean;
}

export interface TimeContext {
  readonly sender: Sender | undefined;
  readonly sampleTypes: readonly string[];
  readonly ingest?: IngestHints | undefined;
  readonly limits: Pick<PrepareLimits, "keepsStatedTimes" | "rejectOlderThanMs">;
}

/**
 * Returns the start and the length of the time in which a profile's values built up. A pure
 * snapshot, such as goroutines, keeps the moment at which it was taken, and its duration is only a
 * hint of the upload interval.
 *
 * @param own - the timestamp and the duration in the profile itself.
 */
export function coveredTime(own: CoveredTime, context: TimeContext): CoveredTime {
  const { sender, sampleTypes, ingest, limits } = context;
  const { durationNanos } = own;
  const hasTime = own.timeNanos < 0n || own.timeNanos >= END_OF_1970_UNIX_NANOS;
  const timeNanos = hasTime || ingest === undefined ? own.timeNanos : ingest.fromNanos;
  const stated = { timeNanos, durationNanos };
  if (limits.keepsStatedTimes) return stated;
  const metricTypes = sampleTypes.map((type) => knownSampleType(type)?.metricType);
  const window = ingest && windowOf(own, ingest, sender);
  if (metricTypes.every((type) => type === "gauge"))
    return { timeNanos, durationNanos: durationNanos || (window?.durationNanos ?? 0n) };

  const rule = sender?.stampsEnd;
  const isEnd =
    rule === "always" ||
    (rule === "totals" && metricTypes.includes("total")) ||
    (rule === "until" && window !== undefined && isNearEnd(timeNanos, window));
  if (durationNanos <= 0n && window && (isEnd || timeNanos === window.timeNanos)) return window;
  if (!isEnd || !hasTime) return stated;
  if (durationNanos <= 0n) return { ...stated, isEnd };
  return { timeNanos: startOf(stated, limits), durationNanos };
}

/**
 * Returns the start of a profile whose time is its end. A very long one starts later, and so reaches
 * into the future, because its true start would be rejected as too old.
 */
export function startOf(
  { timeNanos, durationNanos }: CoveredTime,
  { rejectOlderThanMs }: Pick<PrepareLimits, "rejectOlderThanMs">,
): bigint {
  const maxMs = Math.min(MAX_LOOKBACK_MS, MAX_LOOKBACK_SHARE * (rejectOlderThanMs || Infinity));
  const maxNanos = BigInt(Math.floor(maxMs)) * 1_000_000n;
  return timeNanos - (durationNanos < maxNanos ? durationNanos : maxNanos);
}

function windowOf(own: CoveredTime, ingest: IngestHints, sender?: Sender): CoveredTime | undefined {
  const { fromNanos, untilNanos = 0n } = ingest;
  const isLast = sender?.roundsLastUntil && own.durationNanos === 0n && isRoundedDown(own.timeNanos, ingest);
  const durationNanos = (isLast ? own.timeNanos : untilNanos) - fromNanos;
  return fromNanos > 0n && durationNanos > 0n ? { timeNanos: fromNanos, durationNanos } : undefined;
}

function isNearEnd(timeNanos: bigint, window: CoveredTime): boolean {
  const distanceNanos = Number(timeNanos - window.timeNanos - window.durationNanos);
  return Math.abs(distanceNanos) < Number(window.durationNanos) / 2;
}

/**
 * Tells whether `until` was rounded down, possibly to before `from`. A window with whole seconds at
 * both ends does not count, since it may be a regular upload.
 */
function isRoundedDown(timeNanos: bigint, { fromNanos, untilNanos = 0n }: IngestHints): boolean {
  const isRound = (nanos: bigint): boolean => nanos % NANOS_PER_SECOND === 0n;
  if (!isRound(untilNanos) || (isRound(fromNanos) && fromNanos < untilNanos)) return false;
  return timeNanos > untilNanos && timeNanos - untilNanos < MAX_ROUNDING_NANOS;
}
