/*
 * Charts spread a rate from a profile's timestamp over its duration. However, the Node.js SDK
 * stamps a profile with its end. So does the Go SDK for allocations and locks, whose duration is
 * only in the parameters of the request.
 */
import type { WorkingProfile } from "@hearth/formats/mend";
import { knownSampleType } from "@hearth/labels/known-types";

import { timeOrFrom } from "./ingest-hints.ts";
import type { PrepareInput } from "./prepare-input.ts";
import { sampleTypeNames } from "./sample-types.ts";

const SPIES_THAT_STAMP_THE_END = new Set(["gospy", "nodespy"]);

export interface CoveredTime {
  readonly timeNanos: bigint;
  readonly durationNanos: bigint;
}

/** Returns the start and the length of the time in which a profile's values built up. */
export function coveredTime(profile: WorkingProfile, { ingest, limits }: PrepareInput): CoveredTime {
  const { timeNanos, durationNanos } = profile.pprof;
  if (ingest === undefined) return { timeNanos, durationNanos };
  const stated = { timeNanos: timeOrFrom(timeNanos, ingest), durationNanos };
  const { spyName, fromNanos, untilNanos = 0n } = ingest;
  const windowNanos = untilNanos - fromNanos;
  if (limits.keepsStatedTimes || fromNanos === 0n || windowNanos <= 0n) return stated;
  // A snapshot belongs to the moment at which it was taken. The window is its sender's interval,
  // from which charts learn how many replicas share its labels.
  if (sampleTypeNames(profile).every((type) => knownSampleType(type)?.nature === "gauge"))
    return { ...stated, durationNanos: durationNanos || windowNanos };

  const isNearEnd = Math.abs(Number(stated.timeNanos - untilNanos)) < Number(windowNanos) / 2;
  const isEnd = isNearEnd && SPIES_THAT_STAMP_THE_END.has(spyName);
  if (durationNanos > 0n) return isEnd ? { timeNanos: timeNanos - durationNanos, durationNanos } : stated;
  return isEnd || stated.timeNanos === fromNanos
    ? { timeNanos: fromNanos, durationNanos: windowNanos }
    : stated;
}
