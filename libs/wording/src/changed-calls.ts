import type { CallPair, Origin } from "@hearth/analysis";
import type { Comparison, Estimate, FindingCause } from "@hearth/findings";

import { isSamplingNoise } from "./estimates.ts";
import { comparedQuantum, describeFactor } from "./scaling.ts";
import { locationOf } from "./verdicts.ts";

export interface ChangedCall extends CallPair, Estimate {
  readonly isSignificant: boolean;
  readonly note: string;
  /** For a cause, its file and line. */
  readonly location: string;
  /** The line that changed most. It is 0 if it is unknown, and for rows that are not causes. */
  readonly line: number;
}

/** Smaller changes would be shown as 0%. */
const MIN_LISTED_CHANGE = 0.005;

/**
 * Lists the verdict's causes, then the other significant calls, and then the noise, each in the
 * server's order. A cause replaces the calls of its function, and of the own function that leads
 * there, because their numbers would compete with its own.
 */
export function changedCalls(comparison: Comparison): ChangedCall[] {
  const { finding, calls, functions, scales } = comparison;
  const causes = (finding?.causes ?? []).map((cause) => ({
    ...cause,
    caller: cause.functionName,
    owner: functions.find(({ name }) => name === cause.functionName)?.owner ?? originOf(cause),
    isSignificant: true,
    note: "",
    location: locationOf(cause),
  }));
  // A leak is measured by its growth. The calls compare the means of both sides instead.
  if (finding?.verdict === "leak") return causes;
  const quantum = comparedQuantum(comparison, scales.work);
  const others = calls
    .filter(({ a, b, isSignificant }) => isSignificant || !isSamplingNoise(a, b * scales.work, quantum))
    .filter(
      ({ caller, callee, sameWorkChange }) =>
        Math.abs(sameWorkChange) >= MIN_LISTED_CHANGE &&
        !causes.some((cause) => [cause.caller, cause.reachedFrom?.functionName].includes(caller || callee)),
    )
    .map((call) => ({
      ...call,
      change: call.sameWorkChange,
      changeLow: call.sameWorkChangeLow,
      changeHigh: call.sameWorkChangeHigh,
      note: call.isSignificant ? describeFactor(call.a, call.b * scales.work) : "",
      location: "",
      line: 0,
    }))
    .sort((x, y) => Number(y.isSignificant) - Number(x.isSignificant));
  return [...causes, ...others];
}

/** The list of functions may be too short to have the cause. */
function originOf({ isCollector, library, reachedFrom }: FindingCause): Origin {
  if (isCollector) return "runtime";
  return library && reachedFrom ? "library" : "own";
}
