/*
 * A cost center (the code that a stack is charged to, usually its deepest own function) that
 * clearly gained share has not necessarily become slower. Before we blame the code, we try the
 * harmless explanations: more requests of one kind (`traffic-mix.ts`), cost that came from another
 * function (`findOffsets`), and a fixed cost, trend or warm-up (`real-step.ts`). Falls are
 * considered only afterwards, and have to pass tests of their own.
 *
 * Side A is the baseline, and side B is compared with it. The load is how much more work B did. The
 * sides are "side by side" if they ran at the same time.
 */

import { largest, sum } from "@hearth/analysis/statistics";

import {
  MAX_GROWTH_PER_FALL,
  MAX_STEADY_GROWTH,
  MAX_UNCHANGED_Z,
  MIN_CHANGE,
  MIN_FULL_TRAFFIC,
  MIN_NEIGHBOR_Z,
  MIN_REFACTORED_NEIGHBOR_Z,
  MIN_UNIFORM_CHANGE,
} from "../thresholds.ts";
import type { Verdict } from "../verdicts.ts";
import { type Attribution, costCentersByNode } from "./attribution.ts";
import {
  type CostCenterTests,
  type Direction,
  movedCostCenters,
  neighborsOf,
  type TestedCostCenter,
  totalChangeOf,
} from "./significance.ts";
import { hasChangedEvenly } from "./evenness.ts";
import type { Measurement } from "./measure.ts";
import { followsTrend, hasOtherCode, isFixedCost, isWarmUp, movedShareOf } from "./real-step.ts";
import { columnOfAll, ratioOf } from "./row-table.ts";
import { testShare } from "./shares.ts";
import { TrafficMix } from "./traffic-mix.ts";

export interface Evaluation {
  /**
   * "mix" is a shift in the traffic mix, which users see as the verdict "changed". "moved" is cost
   * that only moved between functions, which they see as "unchanged". "uneven" is a change of the
   * total that no test explains and that is not in proportion either, which they see as "changed".
   */
  readonly verdict: Exclude<Verdict, "leak" | "too_early" | "changed"> | "mix" | "moved" | "uneven";
  /** The cost centers that the verdict is about, the most certain one first. */
  readonly causes: readonly TestedCostCenter[];
  /** The cost centers whose changes add up to the headline number. */
  readonly counted: readonly TestedCostCenter[];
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
  /** The cost center lost share, but the rest may have become slower instead. */
  | { readonly type: "slower_rest"; readonly costCenter: TestedCostCenter }
  /** The cost center waits longer, but no more than load can explain. */
  | { readonly type: "loaded_wait"; readonly costCenter: TestedCostCenter }
  /** The cost center lost share in a canary, which may not get the requests that need it. */
  | { readonly type: "other_requests"; readonly costCenter: TestedCostCenter }
  /** The cost center gained share, but that is no real step in cost. */
  | { readonly type: "fixed_cost" | "trend" | "warm_up"; readonly costCenter: TestedCostCenter };

/**
 * Looking for a call path that ran more often takes a pass over the tree, so we do it only for this
 * many of the cost centers that rose.
 */
const MAX_CHECKED_PATHS = 8;

/** Decides what the tests mean. "uniform" says that everything moved in proportion. */
export function evaluate(measurement: Measurement, totalChange: number): Evaluation {
  const { tests, busierEndpoint, isSideBySide } = measurement;
  const rise = withRealSteps(measurement, explainRise(measurement));
  // A busier path is often most of the profile, and it says more than "cannot tell" would.
  if (rise?.verdict === "mix") return rise;
  const counted = tests.costCenters.filter(({ column }) => !tests.unchanged.costCenters.has(column));
  if (!tests.isLoadKnown) return { verdict: "unclear", causes: [], counted };
  if (rise && rise.verdict !== "moved") return rise;
  const fallen = movedCostCenters(tests, -1).filter(
    (costCenter) => !followsTrend(measurement, movedShareOf(measurement, costCenter)),
  );
  const fall = explain(measurement, fallen, -1);
  if (fall?.verdict === "faster") {
    const costCenter = fall.causes[0]!;
    if (mayLackRequests(measurement, costCenter))
      return { verdict: "unclear", causes: [], counted, doubt: { type: "other_requests", costCenter } };
    if (isRealFall(measurement, fall.causes))
      return { ...fall, mayBeTraffic: areWholeHandlers(measurement, fall.causes) };
    return { verdict: "unclear", causes: [], counted, doubt: { type: "slower_rest", costCenter } };
  }
  if (rise) return rise;
  if (busierEndpoint) return { verdict: "mix", causes: [], counted, busierName: busierEndpoint };
  // Totals of sides that ran together mostly reflect how many instances each had.
  if (isSideBySide || Math.abs(totalChange) < MIN_UNIFORM_CHANGE)
    return { verdict: "unchanged", causes: [], counted };
  return { verdict: hasChangedEvenly(measurement, totalChange) ? "uniform" : "uneven", causes: [], counted };
}

/** A canary may get only some kinds of request. The code for other kinds shrinks, or vanishes. */
function mayLackRequests(measurement: Measurement, costCenter: TestedCostCenter): boolean {
  const { isSideBySide, instanceLoad, steadyLoad } = measurement;
  const isCanary = instanceLoad < MIN_FULL_TRAFFIC * steadyLoad;
  if (ratioOf(costCenter.column) === 0) return isCanary || isSideBySide;
  return isCanary && !(hasOtherCode(measurement, costCenter) && costCenter.changeHigh <= -MIN_CHANGE);
}

/** Drops the causes of "slower" that a fixed cost, a trend or a warm-up explains. */
function withRealSteps(measurement: Measurement, rise: Evaluation | undefined): Evaluation | undefined {
  if (rise?.verdict !== "slower") return rise;
  const { causes, counted } = rise;
  const doubts = causes.map((costCenter): Doubt | undefined => {
    if (isFixedCost(measurement, costCenter)) return { type: "fixed_cost", costCenter };
    const share = movedShareOf(measurement, costCenter);
    if (followsTrend(measurement, share)) return { type: "trend", costCenter };
    return isWarmUp(measurement, share) ? { type: "warm_up", costCenter } : undefined;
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
 * A cost center also loses share if everything else gets slower. That is excluded if the cost
 * center has changed inside, or if the rest has grown by much less than the cost center fell.
 */
function isRealFall(
  { tests, steadyLoad, isSideBySide }: Measurement,
  costCenters: readonly TestedCostCenter[],
): boolean {
  if (isSideBySide || costCenters[0]!.inner.length > 0) return true;
  const fallen = columnOfAll(tests.layout, costCenters);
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

/**
 * Tells whether each cost center is a request handler that changed evenly throughout, as it would
 * if only the number of its requests had changed. Returns false if `hasSameMix` rules that out.
 */
function areWholeHandlers(measurement: Measurement, costCenters: readonly TestedCostCenter[]): boolean {
  if (hasSameMix(measurement)) return false;
  const traffic = new TrafficMix(measurement);
  return costCenters.every((costCenter) => traffic.isWholeHandler(costCenter));
}

function explainRise(measurement: Measurement): Evaluation | undefined {
  const risen = movedCostCenters(measurement.tests, 1);
  if (hasSameMix(measurement)) return explain(measurement, risen, 1);
  if (risen.length === 0) return undefined;
  const traffic = new TrafficMix(measurement);
  const paths = risen.slice(0, MAX_CHECKED_PATHS).map((costCenter) => traffic.findBusierPath(costCenter));
  const busierName = paths.find((path) => path !== undefined);
  // The cost centers whose rise no busier call path explains.
  const alone = risen.filter((_, i) => (i < paths.length ? paths[i] : busierName) === undefined);
  if (busierName !== undefined && totalChangeOf(alone) < totalChangeOf(risen) / 2)
    return { verdict: "mix", causes: risen, counted: risen, busierName };
  const rise = explain(measurement, alone, 1);
  return rise && { ...rise, mayBeTraffic: alone.every((costCenter) => traffic.isWholeHandler(costCenter)) };
}

function explain(
  measurement: Measurement,
  moved: readonly TestedCostCenter[],
  direction: Direction,
): Evaluation | undefined {
  if (moved.length === 0) return undefined;
  const { attribution, tests } = measurement;
  const renamed = findRenamed(measurement);
  // Renamed cost centers are set aside. But if only they moved, we keep them, to report "moved".
  if (moved.every((costCenter) => renamed.has(costCenter))) renamed.clear();
  const causes = moved.filter((costCenter) => !renamed.has(costCenter));
  const offsets = findOffsets(attribution, tests, causes, direction).filter(
    (costCenter) => !renamed.has(costCenter),
  );
  const gross = direction * totalChangeOf(causes);
  const net = gross + direction * totalChangeOf(offsets);
  if (net < gross / 2 || net < MIN_CHANGE) {
    return { verdict: "moved", causes, counted: [...causes, ...offsets] };
  }
  // A change often spills into a caller or callee that moved too little to be named.
  const neighbors = neighborsOf(attribution, causes);
  const followers = tests.costCenters.filter(
    ({ z, column }) =>
      direction * z > 0 && neighbors.has(column.costCenter) && !tests.unchanged.costCenters.has(column),
  );
  return {
    verdict: direction > 0 ? "slower" : "faster",
    causes,
    counted: [...causes, ...offsets, ...followers],
  };
}

/**
 * Returns the cost centers that may have lost the cost that `moved` gained, or the reverse.
 * Renaming, extracting and inlining move cost between functions without changing the sum.
 */
function findOffsets(
  attribution: Attribution,
  { costCenters }: CostCenterTests,
  moved: readonly TestedCostCenter[],
  direction: Direction,
): TestedCostCenter[] {
  const neighbors = neighborsOf(attribution, moved);
  const refactored = neighborsOf(attribution, moved.filter(isOneSided));
  return costCenters.filter((other) => {
    const z = -direction * other.z;
    return (
      other.direction === -direction ||
      (z > 0 && isOneSided(other)) ||
      (z >= MIN_NEIGHBOR_Z && neighbors.has(other.column.costCenter)) ||
      (z >= MIN_REFACTORED_NEIGHBOR_Z && refactored.has(other.column.costCenter))
    );
  });
}

/**
 * Returns the cost centers that were only renamed or moved, under both of their names. Such a cost
 * center has vanished, and a new one costs about the same. Of several new cost centers, we take the
 * one whose callees are most similar.
 */
function findRenamed(measurement: Measurement): Set<TestedCostCenter> {
  const { layout, costCenters, unchanged } = measurement.tests;
  const renamed = new Set<TestedCostCenter>();
  for (const gone of costCenters
    .filter(({ column }) => sum(column.b) === 0)
    .sort((x, y) => x.change - y.change)) {
    const candidates = costCenters
      .filter((costCenter) => sum(costCenter.column.a) === 0 && !renamed.has(costCenter))
      .filter(
        ({ column }) =>
          Math.abs(testShare(layout, { a: gone.column.a, b: column.b }, unchanged).z) <= MAX_UNCHANGED_Z,
      );
    const newName = largest(candidates, (costCenter) =>
      candidates.length > 1 ? -distanceOf(measurement, gone, costCenter) : 0,
    );
    if (newName) renamed.add(gone).add(newName);
  }
  return renamed;
}

/** Adds up how much two cost centers differ in their time in each function outside own code. */
function distanceOf(
  { attribution, byFunctionNode, tests }: Measurement,
  a: TestedCostCenter,
  b: TestedCostCenter,
): number {
  const { functions, index } = attribution;
  const differences = new Float64Array(functions.names.length);
  for (const [node, costCenter] of costCentersByNode(attribution).entries()) {
    const name = index.origins[functions.name[node]!] === "own" ? 0 : functions.name[node]!;
    if (costCenter === a.column.costCenter) differences[name]! += byFunctionNode.a[node]!;
    if (costCenter === b.column.costCenter)
      differences[name]! -= byFunctionNode.b[node]! / tests.unchanged.load;
  }
  return sum(differences.map(Math.abs));
}

function isOneSided({ column }: TestedCostCenter): boolean {
  return sum(column.a) === 0 || sum(column.b) === 0;
}
