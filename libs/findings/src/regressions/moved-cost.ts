import { largest, sum } from "@hearth/analysis/statistics";

import { MAX_UNCHANGED_Z, MIN_NEIGHBOR_Z, MIN_REFACTORED_NEIGHBOR_Z } from "../thresholds.ts";
import { type Attribution, unitsByFunctionNode } from "./attribution.ts";
import type { Measurement } from "./measure.ts";
import { testShare } from "./share-test.ts";
import { type Direction, neighborsOf, type TestedUnit, type UnitTests } from "./unit-significance.ts";

/**
 * Returns the units (tested pieces of code, usually own functions) that may have given up the cost
 * that `moved` gained, or the reverse. Renaming, extracting and inlining move cost between
 * functions without changing the sum.
 */
export function findOffsets(
  attribution: Attribution,
  { units }: UnitTests,
  moved: readonly TestedUnit[],
  direction: Direction,
): TestedUnit[] {
  const neighbors = neighborsOf(attribution, moved);
  const refactored = neighborsOf(attribution, moved.filter(isOneSided));
  return units.filter((other) => {
    const z = -direction * other.z;
    return (
      other.direction === -direction ||
      (z > 0 && isOneSided(other)) ||
      (z >= MIN_NEIGHBOR_Z && neighbors.has(other.column.unit)) ||
      (z >= MIN_REFACTORED_NEIGHBOR_Z && refactored.has(other.column.unit))
    );
  });
}

/**
 * Returns the units that were only renamed or moved, under both of their names. Such a unit has
 * vanished, and a new one costs about the same. Of several new units, we take the one whose callees
 * are most similar.
 */
export function findRenamed(measurement: Measurement): Set<TestedUnit> {
  const { layout, units, unchanged } = measurement.tests;
  const renamed = new Set<TestedUnit>();
  for (const gone of units.filter(({ column }) => sum(column.b) === 0).sort((x, y) => x.change - y.change)) {
    const candidates = units
      .filter((unit) => sum(unit.column.a) === 0 && !renamed.has(unit))
      .filter(
        ({ column }) =>
          Math.abs(testShare(layout, { a: gone.column.a, b: column.b }, unchanged).z) <= MAX_UNCHANGED_Z,
      );
    const heir = largest(candidates, (unit) =>
      candidates.length > 1 ? -distanceOf(measurement, gone, unit) : 0,
    );
    if (heir) renamed.add(gone).add(heir);
  }
  return renamed;
}

/** Adds up how much two units differ in the time that they spend in each foreign function. */
function distanceOf(
  { attribution, byFunctionNode, tests }: Measurement,
  a: TestedUnit,
  b: TestedUnit,
): number {
  const { functions, index } = attribution;
  const differences = new Float64Array(functions.names.length);
  for (const [node, unit] of unitsByFunctionNode(attribution).entries()) {
    const name = index.origins[functions.name[node]!] === "own" ? 0 : functions.name[node]!;
    if (unit === a.column.unit) differences[name]! += byFunctionNode.a[node]!;
    if (unit === b.column.unit) differences[name]! -= byFunctionNode.b[node]! / tests.unchanged.load;
  }
  return sum(differences.map(Math.abs));
}

function isOneSided({ column }: TestedUnit): boolean {
  return sum(column.a) === 0 || sum(column.b) === 0;
}
