import type { ComparedCallPair, Comparison, Normalization } from "./compare-profiles.ts";

export interface Cause extends ComparedCallPair {
  /** The pair's scaled value in B minus its value in A, as a fraction of A's total. */
  readonly change: number;
}

export interface Causes {
  /** Both lists start with the largest change. */
  readonly more: readonly Cause[];
  readonly less: readonly Cause[];
  readonly unchangedCount: number;
}

/** A call pair is a cause if it changed by more than this fraction of A's total. */
export const MIN_CAUSE_CHANGE = 0.002;

/** Lists the call pairs that cost more in B than in A, and those that cost less. */
export function rankCauses(
  { a, scales, calls, callCount }: Comparison,
  normalization: Normalization,
): Causes {
  const causes = calls
    .map((call) => ({
      ...call,
      change: a.total > 0 ? (call.b * scales[normalization] - call.a) / a.total : 0,
    }))
    .filter(({ change }) => Math.abs(change) > MIN_CAUSE_CHANGE)
    .sort((x, y) => Math.abs(y.change) - Math.abs(x.change));
  return {
    more: causes.filter(({ change }) => change > 0),
    less: causes.filter(({ change }) => change < 0),
    unchangedCount: callCount - causes.length,
  };
}
