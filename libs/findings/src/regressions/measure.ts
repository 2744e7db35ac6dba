/*
 * Collects the evidence for a verdict. It corrects for a different mix of requests among the
 * service's endpoints, groups code that changed together, tests each cost center (the code that a
 * stack is charged to, usually its deepest own function) against the unchanged code, and looks
 * inside those that moved most. `evaluate.ts` then decides what the numbers mean.
 *
 * A *load* is a ratio of sums over whole sides, the newer B divided by A, so it includes their
 * lengths. With equal traffic, ten minutes of B against an hour of A have a load of 1/6.
 */
import { type Aggregate, selfByFunctionNode, sumAggregates } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

import { MIN_COMMON_BUCKETS, MIN_UNCHANGED_SHARE, MIN_UNIFORM_CHANGE } from "../thresholds.ts";
import { type Attribution, costCentersByNode, RUNTIME } from "./attribution.ts";
import { costCenterTableOf } from "./cost-center-table.ts";
import {
  type CostCenterTests,
  movedCostCenters,
  neighborsOf,
  testCostCenters,
  type TestedCostCenter,
} from "./significance.ts";
import { normalizeMix } from "./endpoints.ts";
import { inspectCostCenters } from "./inner-changes.ts";
import { addColumns, mapSides, profileCountOf, ratioOf, type SideRows, type Sides } from "./row-table.ts";
import { addSubtrees } from "./subtrees.ts";

/** The tests of two sides, from which the verdict and the rows of a comparison follow. */
export interface Measurement {
  readonly attribution: Attribution;
  /** The sums of profiles that were tested. With known endpoints, B has the traffic mix of A. */
  readonly aggregates: Sides<readonly Aggregate[]>;
  readonly rows: Sides<SideRows>;
  /** The self value of each node of the line tree, summed over `aggregates`. */
  readonly self: Sides<Float64Array>;
  /** The same, for the nodes of the function tree. */
  readonly byFunctionNode: Sides<Float64Array>;
  readonly tests: CostCenterTests;
  /** The load that B would have if it had done as much work per second as A. */
  readonly steadyLoad: number;
  /** The load that B would have if each instance had done as much per second as one of A. */
  readonly instanceLoad: number;
  /** Whether both sides ran at the same time, as with a canary. */
  readonly isSideBySide: boolean;
  /** Whether most samples were compared within their endpoint. */
  readonly isByEndpoint: boolean;
  /** Set if functions grew as a share of the service, which this endpoint's traffic may explain. */
  readonly busierEndpoint?: string;
}

/**
 * Tests the code of two sides. Neither may be empty.
 *
 * @param totalChange - the change of the usage from A to B, including any change in load.
 * @param bucketsMs - the time buckets in which each side has profiles.
 */
export function measure(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
  totalChange: number,
  bucketsMs: Sides<readonly number[]> = mapSides(aggregates, (side) => side.map(({ startMs }) => startMs)),
): Measurement {
  const table = costCenterTableOf(attribution, aggregates);
  const steadyLoad = table.layout.b.total / table.layout.a.total / (1 + totalChange);
  const plain = testCostCenters(table, steadyLoad);
  const mix = normalizeMix(attribution, aggregates, plain.unchanged.load);
  const even = mix ? costCenterTableOf(attribution, mix.aggregates) : table;
  const self = mapSides(mix?.aggregates ?? aggregates, (side) => sumAggregates(attribution.lines, side));
  const byFunctionNode = mapSides(self, (values) => selfByFunctionNode(attribution.functions, values));
  const refined = addSubtrees(attribution, byFunctionNode, even.layout, steadyLoad);
  const final = refined === attribution ? even : costCenterTableOf(refined, mix?.aggregates ?? aggregates);
  const first = final === table ? plain : testCostCenters(final, steadyLoad);
  const tests = retestIfCrowdedOut(refined, byFunctionNode, first, steadyLoad);
  const profiles = mapSides(table.layout, ({ rows }) => sum(rows.map(profileCountOf)));
  return {
    attribution: refined,
    aggregates: mix?.aggregates ?? aggregates,
    rows: final.layout,
    self,
    byFunctionNode,
    tests: inspectCostCenters(refined, byFunctionNode, final.layout, tests),
    steadyLoad,
    instanceLoad: profiles.b / profiles.a,
    isSideBySide: isSideBySide(bucketsMs),
    isByEndpoint: mix !== undefined && mix.labeledShare >= 0.5,
    ...(mix && movedCostCenters(plain, 1).length > 0 && { busierEndpoint: mix.busiestEndpoint }),
  };
}

/** Tells whether two sides, given by the starts of their time buckets, ran at the same time. */
export function isSideBySide(bucketsMs: Sides<readonly number[]>): boolean {
  const { a, b } = mapSides(bucketsMs, (side) => new Set(side));
  const commonCount = [...a].filter((startMs) => b.has(startMs)).length;
  return commonCount >= 2 && commonCount >= MIN_COMMON_BUCKETS * Math.max(a.size, b.size);
}

/*
 * New code can be so slow that a program gets through only a fraction of its former work. Its old
 * code then falls, but its timers and its profiler don't. If the old code is a single function,
 * `findUnchangedCode` takes those small fixed costs for the unchanged code, and they are too little
 * to measure the load (the work of the newer side B, divided by that of A). The same happens if
 * small cost centers only grow because the new code calls some of them.
 */

/**
 * Tests new code against the old code that it has crowded out. Returns `tests` unchanged if
 * they could measure the load, or if the cost may only have moved from the old code to the new.
 *
 * @param self - the self value of each node of the function tree.
 * @param steadyLoad - the load that B would have if it had done as much work per second as A.
 */
function retestIfCrowdedOut(
  attribution: Attribution,
  self: Sides<Float64Array>,
  tests: CostCenterTests,
  steadyLoad: number,
): CostCenterTests {
  const { layout, costCenters, unchanged, isLoadKnown } = tests;
  if (isLoadKnown) return tests;
  const added = costCenters.filter(({ column }) => sum(column.a) === 0);
  const fallen = costCenters.filter(
    ({ column }) => !unchanged.costCenters.has(column) && ratioOf(column) < unchanged.load,
  );
  if (added.length === 0 || totalOf(fallen, "a") <= MIN_UNCHANGED_SHARE * layout.a.total) return tests;

  // A function also falls if most of it is extracted, but then it calls the new code.
  const neighbors = neighborsOf(attribution, added);
  if (fallen.some(({ column }) => neighbors.has(column.costCenter))) return tests;

  // Moved cost would keep its sum, or grow with the traffic as unrelated code does.
  const both = [...fallen, ...added];
  const growth = totalOf(both, "b") / totalOf(both, "a");
  const related = new Set([RUNTIME, ...neighbors, ...both.map(({ column }) => column.costCenter)]);
  const centerOf = costCentersByNode(attribution);
  const oldCostCenters = new Set(
    centerOf.filter((costCenter, node) => self.a[node]! > 0 && !related.has(costCenter)),
  );
  const unrelated = mapSides(self, (values) =>
    values.filter((_, node) => oldCostCenters.has(centerOf[node]!)),
  );
  if (growth < (1 + MIN_UNIFORM_CHANGE) * Math.max(steadyLoad, ratioOf(unrelated) || 0)) return tests;

  const table = { layout, costCenters: both.map(({ column }) => column), rest: addColumns(layout, []) };
  const retested = testCostCenters(table, steadyLoad);
  return retested.isLoadKnown ? retested : tests;
}

function totalOf(costCenters: readonly TestedCostCenter[], side: "a" | "b"): number {
  return sum(costCenters.map(({ column }) => sum(column[side])));
}
