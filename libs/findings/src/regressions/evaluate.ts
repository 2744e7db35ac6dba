/*
 * A unit (the code that a stack is charged to, usually its deepest own function) that clearly
 * gained share has not necessarily become slower. Before we blame the code, we try the harmless
 * explanations: more requests of one kind (`traffic-mix.ts`), cost that came from another function
 * (`moved-cost.ts`), and a fixed cost, trend or warm-up (`real-step.ts`). Falls are considered only
 * afterwards, and have to pass tests of their own.
 */

import type { Verdict } from "../verdicts.ts";
import {
  MAX_GROWTH_PER_FALL,
  MAX_STEADY_GROWTH,
  MIN_CHANGE,
  MIN_FULL_TRAFFIC,
  MIN_UNIFORM_CHANGE,
} from "../thresholds.ts";
import { addColumns, ratioOf } from "./row-table.ts";
import type { Measurement } from "./measure.ts";
import { followsTrend, hasOtherCode, isFixedCost, isWarmUp, movedShareOf } from "./real-step.ts";
import { findOffsets, findRenamed } from "./moved-cost.ts";
import { TrafficMix } from "./traffic-mix.ts";
import {
  type Direction,
  movedUnits,
  neighborsOf,
  type TestedUnit,
  totalChangeOf,
} from "./unit-significance.ts";

export interface Evaluation {
  /** A finding calls a shift in the traffic `mix` "changed", and cost that `moved` "unchanged". */
  readonly verdict: Exclude<Verdict, "leak" | "too_early" | "changed"> | "mix" | "moved";
  /** The units that the verdict is about, the most certain one first. */
  readonly causes: readonly TestedUnit[];
  /** The units whose changes add up to the headline number. */
  readonly counted: readonly TestedUnit[];
  /** For "mix", the path or endpoint that ran more often. */
  readonly busierName?: string;
  /** Whether more or fewer requests of one kind would look the same. */
  readonly mayBeTraffic?: boolean;
  /**
   * The reason for "unclear" or "mix". Without one, "unclear" means that the load could not be
   * measured, and "mix" that one kind of request ran more often.
   */
  readonly doubt?: Doubt;
}

export type Doubt =
  /** The unit lost share, but the rest may have become slower instead. */
  | { readonly type: "slower_rest"; readonly unit: TestedUnit }
  /** The unit waits longer, but no more than load can explain. */
  | { readonly type: "loaded_wait"; readonly unit: TestedUnit }
  /** The unit lost share in a canary, which may not get the requests that need it. */
  | { readonly type: "other_requests"; readonly unit: TestedUnit }
  /** The unit gained share, but that is no real step in cost. */
  | { readonly type: "fixed_cost" | "trend" | "warm_up"; readonly unit: TestedUnit };

/** Each check of a path takes a pass over the tree, so only the leading causes get one. */
const MAX_CHECKED_PATHS = 8;

/** Decides what the tests mean. "uniform" says that the total moved, evenly across the code. */
export function evaluate(measurement: Measurement, totalChange: number): Evaluation {
  const { tests, busierEndpoint, isSideBySide } = measurement;
  const rise = withRealSteps(measurement, explainRise(measurement));
  // A busier path is often most of the profile, and it says more than "cannot tell" would.
  if (rise?.verdict === "mix") return rise;
  const counted = tests.units.filter(({ column }) => !tests.unchanged.units.has(column));
  if (!tests.isLoadKnown) return { verdict: "unclear", causes: [], counted };
  if (rise && rise.verdict !== "moved") return rise;
  const fallen = movedUnits(tests, -1).filter(
    (unit) => !followsTrend(measurement, movedShareOf(measurement, unit)),
  );
  const fall = explain(measurement, fallen, -1);
  if (fall?.verdict === "faster") {
    const unit = fall.causes[0]!;
    if (mayLackRequests(measurement, unit))
      return { verdict: "unclear", causes: [], counted, doubt: { type: "other_requests", unit } };
    if (isRealFall(measurement, fall.causes))
      return { ...fall, mayBeTraffic: areWholeHandlers(measurement, fall.causes) };
    return { verdict: "unclear", causes: [], counted, doubt: { type: "slower_rest", unit } };
  }
  if (rise) return rise;
  if (busierEndpoint) return { verdict: "mix", causes: [], counted, busierName: busierEndpoint };
  // Totals of sides that ran together mostly reflect how many instances each had.
  const isUniform = !isSideBySide && Math.abs(totalChange) >= MIN_UNIFORM_CHANGE;
  return { verdict: isUniform ? "uniform" : "unchanged", causes: [], counted };
}

/** A canary may get only some kinds of request. The code for other kinds shrinks, or vanishes. */
function mayLackRequests(measurement: Measurement, unit: TestedUnit): boolean {
  const { isSideBySide, instanceLoad, steadyLoad } = measurement;
  const isCanary = instanceLoad < MIN_FULL_TRAFFIC * steadyLoad;
  if (ratioOf(unit.column) === 0) return isCanary || isSideBySide;
  return isCanary && !(hasOtherCode(measurement, unit) && unit.changeHigh <= -MIN_CHANGE);
}

/** Keeps only the causes of "slower" that are real steps in cost. */
function withRealSteps(measurement: Measurement, rise: Evaluation | undefined): Evaluation | undefined {
  if (rise?.verdict !== "slower") return rise;
  const { causes, counted } = rise;
  const doubts = causes.map((unit): Doubt | undefined => {
    if (isFixedCost(measurement, unit)) return { type: "fixed_cost", unit };
    const share = movedShareOf(measurement, unit);
    if (followsTrend(measurement, share)) return { type: "trend", unit };
    return isWarmUp(measurement, share) ? { type: "warm_up", unit } : undefined;
  });
  const real = causes.filter((_, i) => !doubts[i]);
  if (real.length === causes.length) return rise;
  if (real.length > 0) return explain(measurement, real, 1);
  const doubt = doubts[0]!;
  return doubt.type === "warm_up"
    ? { verdict: "unclear", causes: [], counted, doubt }
    : { verdict: "mix", causes, counted, doubt };
}

/**
 * A unit also loses share if everything else gets slower. That is excluded if the unit has changed
 * inside, or if the rest has grown by much less than the unit fell.
 */
function isRealFall({ tests, steadyLoad, isSideBySide }: Measurement, units: readonly TestedUnit[]): boolean {
  if (isSideBySide || units[0]!.inner.length > 0) return true;
  const fallen = addColumns(
    tests.layout,
    units.map(({ column }) => column),
  );
  const fall = -Math.log(ratioOf(fallen) / steadyLoad);
  const growth = Math.log(tests.unchanged.load / steadyLoad);
  return growth <= Math.max(MAX_STEADY_GROWTH, MAX_GROWTH_PER_FALL * fall);
}

/**
 * Tells whether other requests are ruled out as a cause. Either the sides ran at the same time, or
 * side B has been rescaled to the endpoints' traffic in A.
 */
function hasSameMix({ isSideBySide, isByEndpoint }: Measurement): boolean {
  return isSideBySide || isByEndpoint;
}

function areWholeHandlers(measurement: Measurement, units: readonly TestedUnit[]): boolean {
  if (hasSameMix(measurement)) return false;
  const traffic = new TrafficMix(measurement);
  return units.every((unit) => traffic.isWholeHandler(unit));
}

function explainRise(measurement: Measurement): Evaluation | undefined {
  const risen = movedUnits(measurement.tests, 1);
  if (hasSameMix(measurement)) return explain(measurement, risen, 1);
  if (risen.length === 0) return undefined;
  const traffic = new TrafficMix(measurement);
  const paths = risen.slice(0, MAX_CHECKED_PATHS).map((unit) => traffic.findBusierPath(unit));
  const busierName = paths.find((path) => path !== undefined);
  const alone = risen.filter((_, i) => (i < paths.length ? paths[i] : busierName) === undefined);
  if (busierName !== undefined && totalChangeOf(alone) < totalChangeOf(risen) / 2)
    return { verdict: "mix", causes: risen, counted: risen, busierName };
  const rise = explain(measurement, alone, 1);
  return rise && { ...rise, mayBeTraffic: alone.every((unit) => traffic.isWholeHandler(unit)) };
}

function explain(
  measurement: Measurement,
  moved: readonly TestedUnit[],
  direction: Direction,
): Evaluation | undefined {
  if (moved.length === 0) return undefined;
  const { attribution, tests } = measurement;
  const renamed = findRenamed(measurement);
  // Renamed units are set aside. But if only they moved, we keep them, to report "moved".
  if (moved.every((unit) => renamed.has(unit))) renamed.clear();
  const causes = moved.filter((unit) => !renamed.has(unit));
  const offsets = findOffsets(attribution, tests, causes, direction).filter((unit) => !renamed.has(unit));
  const gross = direction * totalChangeOf(causes);
  const net = gross + direction * totalChangeOf(offsets);
  if (net < gross / 2 || net < MIN_CHANGE) {
    return { verdict: "moved", causes, counted: [...causes, ...offsets] };
  }
  // A change often spills into a caller or callee that moved too little to be named.
  const neighbors = neighborsOf(attribution, causes);
  const followers = tests.units.filter(
    ({ z, column }) => direction * z > 0 && neighbors.has(column.unit) && !tests.unchanged.units.has(column),
  );
  return {
    verdict: direction > 0 ? "slower" : "faster",
    causes,
    counted: [...causes, ...offsets, ...followers],
  };
}
