/*
 * Charts take a profile's timestamp as its start, and spread its values over its duration. However,
 * the Node.js SDK stamps a profile with its end. So does the Go SDK for allocations and locks,
 * whose duration is only in the parameters of the request: `from` and `until`, which we call its
 * window. "Spy" is Pyroscope's word for a profiler.
 */
import type { WorkingProfile } from "@hearth/formats/normalize";
import { knownSampleType } from "@hearth/labels/known-types";

import { timeOrFrom } from "./ingest-hints.ts";
import type { PrepareInput } from "./prepare-input.ts";
import { sampleTypeNames } from "./sample-types.ts";

const SPIES_THAT_STAMP_THE_END = new Set(["gospy", "nodespy"]);
const NANOS_PER_SECOND = 1_000_000_000n;
/** The Go SDK rounds to its upload interval, which is rarely longer than this. */
const MAX_ROUNDING_NANOS = 300n * NANOS_PER_SECOND;

export interface CoveredTime {
  readonly timeNanos: bigint;
  readonly durationNanos: bigint;
}

/** Returns the start and the length of the time in which a profile's values built up. */
export function coveredTime(profile: WorkingProfile, { ingest, limits }: PrepareInput): CoveredTime {
  const { timeNanos, durationNanos } = profile.pprof;
  if (ingest === undefined) return { timeNanos, durationNanos };
  const stated = { timeNanos: timeOrFrom(timeNanos, ingest), durationNanos };
  const { spyName, fromNanos } = ingest;
  const untilNanos =
    durationNanos === 0n && isGoFlush(timeNanos, ingest) ? timeNanos : (ingest.untilNanos ?? 0n);
  const windowNanos = untilNanos - fromNanos;
  if (limits.keepsStatedTimes || fromNanos === 0n || windowNanos <= 0n) return stated;
  // A snapshot, such as the live heap, belongs to the moment at which it was taken. It stays valid
  // for the length of the window, which is its sender's upload interval.
  if (sampleTypeNames(profile).every((type) => knownSampleType(type)?.metricType === "gauge"))
    return { ...stated, durationNanos: durationNanos || windowNanos };

  const isNearEnd = Math.abs(Number(stated.timeNanos - untilNanos)) < Number(windowNanos) / 2;
  const isEnd = isNearEnd && SPIES_THAT_STAMP_THE_END.has(spyName);
  if (durationNanos > 0n) return isEnd ? { timeNanos: timeNanos - durationNanos, durationNanos } : stated;
  return isEnd || stated.timeNanos === fromNanos
    ? { timeNanos: fromNanos, durationNanos: windowNanos }
    : stated;
}

/**
 * When a program ends, the Go SDK rounds `until` down, even to before `from`. The profile's stamp
 * is the true end. A window with whole seconds at both ends stays as it is, since it may be a
 * regular upload.
 */
function isGoFlush(
  timeNanos: bigint,
  { spyName, fromNanos, untilNanos = 0n }: NonNullable<PrepareInput["ingest"]>,
): boolean {
  const isRound = (nanos: bigint): boolean => nanos % NANOS_PER_SECOND === 0n;
  if (spyName !== "gospy" || !isRound(untilNanos) || (isRound(fromNanos) && fromNanos < untilNanos))
    return false;
  return timeNanos > untilNanos && timeNanos - untilNanos < MAX_ROUNDING_NANOS;
}
