/*
 * New code can be so slow that a program gets through only a fraction of its former work. Its old
 * code then falls, but its timers and its profiler don't. If the old code is a single function,
 * `findUnchangedCode` takes those small fixed costs for the unchanged code, and they are too little
 * to measure the load (the work of the newer side B, divided by that of A). The same happens if
 * small cost centers only grow because the new code calls some of them.
 */
import { sum } from "@hearth/analysis/statistics";

import { MIN_UNCHANGED_SHARE, MIN_UNIFORM_CHANGE } from "../thresholds.ts";
import { type Attribution, RUNTIME, costCentersByNode } from "./attribution.ts";
import { addColumns, mapSides, ratioOf, type Sides } from "./row-table.ts";
import {
  neighborsOf,
  type TestedCostCenter,
  testCostCenters,
  type CostCenterTests,
} from "./cost-center-tests.ts";

/**
 * Tests new code against the old code that it has crowded out. Returns `tests` if these already
 * know the load, or if the cost may only have moved from the old code to the new.
 *
 * @param self - the self value of each node of the function tree.
 * @param steadyLoad - the load that B would have if it had done as much work per second as A.
 */
export function retestIfCrowdedOut(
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
