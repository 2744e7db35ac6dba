/*
 * Every comparison begins with arithmetic: both amounts, and the code that makes up their
 * difference. This works for any two selections, and claims nothing about load or releases. Amounts
 * are *levels*: values per second, or a gauge's mean per instance. A *hotspot* is a function under
 * which much of the difference lies.
 */
import { type CallPair, type FunctionTotals, TotalsSum } from "@hearth/analysis";
import { isSamplingNoise } from "@hearth/analysis/estimate";

import type { LevelUnit } from "../amounts.ts";
import type { ChangeExplanation } from "../explanation.ts";
import { isEven } from "../regressions/evenness.ts";
import type { FindingCause } from "../regressions/finding.ts";
import { mapSides, type Sides } from "../regressions/row-table.ts";
import { angleChange } from "../regressions/shares.ts";
import { MIN_STANDOUT_Z, MIN_UNIFORM_CHANGE, NOISE_FLOOR } from "../thresholds.ts";
import { type ComparedTree, findHotspot, type Hotspot } from "./hotspot.ts";

/** The JSON form of `hearth.v1.Difference`, which documents the fields. All values are levels. */
export interface Difference extends Sides<number> {
  readonly calls: readonly (CallPair & Sides<number>)[];
  readonly callCount: number;
  readonly hotspot?: Hotspot;
  readonly isAgainstPeers?: boolean;
}

const MAX_CALLS = 100;
/** A smaller difference, as a fraction of the larger side, is an error of rounding. */
const ROUNDING = 1e-9;

/**
 * Divides the difference of two levels among the code. Either side may be empty.
 *
 * @param totals - the sums of each side, which are scaled to its level.
 * @param samplingInterval - if only some of the stored samples were read, the level that one of
 *   them stands for. Otherwise, it is 0.
 */
export function differenceOf(
  tree: ComparedTree,
  totals: Sides<FunctionTotals>,
  levels: Sides<number>,
  samplingInterval: number,
): Difference {
  const differs = (row: Sides<number>): boolean =>
    sizeOf(row) > ROUNDING * Math.max(levels.a, levels.b) && !isSamplingNoise(row.a, row.b, samplingInterval);
  const { a, b } = alignTotals(
    totals,
    mapSides(totals, ({ total }, key) => total && levels[key] / total),
  );
  const calls = a.calls
    .map(({ value, ...pair }, i) => ({ ...pair, a: value, b: b.calls[i]!.value }))
    .filter(differs)
    .sort((x, y) => sizeOf(y) - sizeOf(x));
  const hotspot = findHotspot(tree, levels);
  return {
    ...levels,
    calls: calls.slice(0, MAX_CALLS),
    callCount: calls.length,
    ...(hotspot && differs(hotspot) && { hotspot }),
  };
}

/**
 * Removes the hotspot unless the total or the hotspot itself has clearly changed. Some function has
 * always moved the most, even between two runs of the same work.
 *
 * @param variance - the relative variance of the difference that is due to having few samples.
 */
export function withoutNoise(difference: Difference, variance: number): Difference {
  const { hotspot, ...rest } = difference;
  const whole = Math.max(rest.a, rest.b);
  const isClear =
    hotspot &&
    ((hasMoved(rest) && sizeOf(rest) / whole >= MIN_STANDOUT_Z * Math.sqrt(variance)) ||
      Math.abs(angleChange(hotspot, { a: whole, b: whole })) >=
        MIN_STANDOUT_Z * Math.sqrt(variance + NOISE_FLOOR ** 2));
  return isClear ? difference : rest;
}

/** Gives both sides all rows, in the same order, and multiplies each side by its factor. */
export function alignTotals(
  totals: Sides<FunctionTotals>,
  factors: Sides<number> = { a: 1, b: 1 },
): Sides<FunctionTotals> {
  return mapSides(factors, (factor, key) => {
    const sum = new TotalsSum();
    sum.add(totals.a, key === "a" ? factor : 0);
    sum.add(totals.b, key === "b" ? factor : 0);
    return sum;
  });
}

/**
 * Explains a difference, apart from its place.
 *
 * @param cause - the function that a verdict blames. It takes the place of the hotspot, because a
 *   verdict allows for the load, and for lines that have moved.
 */
export function explainDifference(
  difference: Difference,
  unit: LevelUnit,
  cause?: FindingCause,
): ChangeExplanation {
  const { a, b, calls, hotspot, isAgainstPeers } = difference;
  const { profileTypeId, levelsAreTotals } = unit;
  const amount = {
    profileTypeId,
    a,
    b,
    ...(levelsAreTotals && { levelsAreTotals }),
    ...(isAgainstPeers && { isAgainstPeers }),
  };
  const blamed = cause ?? hotspot;
  if (!blamed) {
    // Noise can turn a small difference into any shape.
    const isLarge = calls.length > 0 && hasMoved(difference);
    return { amount, callPath: { frames: [], isEven: isLarge && isEven(calls, difference) } };
  }
  const { functionName, callee, file, line } = blamed;
  const isHotspot = hotspot?.functionName === functionName;
  const callers = isHotspot ? hotspot.callers : [cause?.reachedFrom?.functionName ?? ""];
  const frames = [...callers, functionName, callee].filter(Boolean);
  return {
    amount,
    callPath: { frames, ...(isHotspot && { change: hotspot.b - hotspot.a }), isEven: false },
    line: { functionName, file, line },
  };
}

function hasMoved(levels: Sides<number>): boolean {
  return sizeOf(levels) >= MIN_UNIFORM_CHANGE * levels.a;
}

function sizeOf({ a, b }: Sides<number>): number {
  return Math.abs(b - a);
}
