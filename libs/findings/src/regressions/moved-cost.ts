import { sum } from "@hearth/analysis/statistics";

import type { Attribution } from "./attribution.ts";
import type { Direction, TestedUnit, UnitTests } from "./unit-tests.ts";

/** A direct caller or callee offsets a change if it moved the other way by this `z`. */
const MIN_NEIGHBOR_Z = 2;

/**
 * A function that exists on only one side was often extracted from its caller, or inlined into it.
 * The caller may be large, so that its share hardly moves.
 */
const MIN_REFACTORED_NEIGHBOR_Z = 1;

/**
 * Returns the units that may have given up the cost that `moved` gained, or the reverse. Renaming,
 * extracting and inlining move cost between functions without changing the sum.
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

function isOneSided({ column }: TestedUnit): boolean {
  return sum(column.a) === 0 || sum(column.b) === 0;
}

/** Returns the units that call one of `units`, or are called by one, with no other unit between. */
export function neighborsOf(
  { lines, parts, partOf }: Attribution,
  units: readonly TestedUnit[],
): Set<number> {
  const given = new Set(units.map(({ column }) => column.unit));
  const neighbors = new Set<number>();
  for (let node = 1; given.size > 0 && node < partOf.length; node++) {
    const callee = parts[partOf[node]!]!.unit;
    const caller = parts[partOf[lines.parent[node]!]!]!.unit;
    if (given.has(callee)) neighbors.add(caller);
    if (given.has(caller)) neighbors.add(callee);
  }
  return neighbors;
}
