import { largest, sum } from "@hearth/analysis/statistics";

import { MAX_UNCHANGED_Z, MIN_NEIGHBOR_Z, MIN_REFACTORED_NEIGHBOR_Z } from "../thresholds.ts";
import { type Attribution, costCentersByNode } from "./attribution.ts";
import type { Measurement } from "./measure.ts";
import { testShare } from "./share-test.ts";
import {
  type Direction,
  neighborsOf,
  type TestedCostCenter,
  type CostCenterTests,
} from "./cost-center-tests.ts";

/**
 * Returns the cost centers that may have lost the cost that `moved` gained, or the reverse.
 * Renaming, extracting and inlining move cost between functions without changing the sum.
 */
export function findOffsets(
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
export function findRenamed(measurement: Measurement): Set<TestedCostCenter> {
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
