import { sum } from "@hearth/analysis/statistics";

import { MIN_CHANGE, MIN_TESTED_SHARE, MIN_UNCHANGED_SHARE } from "../thresholds.ts";
import type { Attribution, CallNames } from "./attribution.ts";
import { addColumns, type Column, largerShare, type Layout, subtractColumn } from "./row-table.ts";
import { MIN_PICKED_Z, type ShareTest, significantZ, testShare } from "./share-test.ts";
import { findUnchangedCode, type UnchangedCode } from "./unchanged-code.ts";
import type { UnitColumn, UnitTable } from "./unit-table.ts";

/** A unit is the code that a stack is charged to, usually an own function. A is the older side. */
export interface UnitTests {
  readonly layout: Layout;
  readonly unchanged: UnchangedCode;
  /** The share of side A, not counting the runtime, that belongs to the unchanged code. */
  readonly unchangedShare: number;
  /** False if too little code stayed the same to measure the load. */
  readonly isLoadKnown: boolean;
  readonly units: readonly TestedUnit[];
  /** The smallest `z` (in standard errors) that counts as a change, given the number of tests. */
  readonly minZ: number;
}

export interface TestedUnit extends ShareTest {
  readonly column: UnitColumn;
  /** 1 if the unit clearly costs more, -1 if it clearly costs less, and otherwise 0. */
  readonly direction: Direction | 0;
  /** The `z` that decided the direction. It may be that of one of the unit's subunits. */
  readonly decidingZ: number;
  /** The functions that stand out inside the unit, the steepest one first. */
  readonly inner: readonly InnerChange[];
}

/** A call inside a unit whose callee has changed, with the callee's stacks. */
export interface InnerChange extends CallNames {
  readonly column: Column;
}

export type Direction = 1 | -1;

/**
 * Tests every unit and subunit (a part of a unit, such as one of its calls) against the unchanged
 * code: the code that kept its proportions.
 *
 * @param attempts - the number of comparisons among which the caller will pick the best. More
 *   attempts give noise more chances, so they raise `minZ`.
 */
export function testUnits(table: UnitTable, expectedLoad: number, attempts = 1): UnitTests {
  const { layout } = table;
  const unchanged = findUnchangedCode(table, expectedLoad);
  const isTested = (column: Column): boolean => largerShare(layout, column) >= MIN_TESTED_SHARE;
  const columns = table.units.filter(isTested);
  const minZ = significantZ(
    attempts * columns.flatMap((unit) => [unit, ...unit.subunits.filter(isTested)]).length,
  );
  const units = columns.map((column): TestedUnit => {
    const isClear = ({ z, change }: ShareTest): boolean =>
      Math.abs(z) >= Math.max(minZ, column.isGroup ? MIN_PICKED_Z : 0) && Math.abs(change) >= MIN_CHANGE;
    const reference = referenceFor(unchanged, column);
    const test = testShare(layout, column, reference);
    // A new call stands out in its subunit long before it does in a large function. The unit must
    // have changed at least half as much, or else the cost only moved between its callees.
    const subunits = column.subunits
      .filter(isTested)
      .map((subunit) => testShare(layout, subunit, reference))
      .filter(({ change }) => test.change / change >= 0.5 && Math.abs(test.change) >= MIN_CHANGE);
    const decidingZ = Math.max(0, ...[test, ...subunits].filter(isClear).map(({ z }) => Math.abs(z)));
    const direction = decidingZ === 0 ? 0 : test.change > 0 ? 1 : -1;
    return { ...test, column, direction, decidingZ, inner: [] };
  });
  const unchangedShare = sum(unchanged.a) / sum(addColumns(layout, [table.rest, ...table.units]).a) || 0;
  const isLoadKnown = sum(unchanged.b) > 0 && unchangedShare > MIN_UNCHANGED_SHARE;
  return { layout, unchanged, unchangedShare, isLoadKnown, units, minZ };
}

/** Returns the unchanged code without a unit. */
export function referenceFor(unchanged: UnchangedCode, unit: UnitColumn): Column {
  return unchanged.units.has(unit) ? subtractColumn(unchanged, unit) : unchanged;
}

/** Tests several units as one. */
export function testTogether({ layout, unchanged }: UnitTests, units: readonly TestedUnit[]): ShareTest {
  const columns = [...new Set(units)].map(({ column }) => column);
  const overlap = columns.filter((column) => unchanged.units.has(column));
  return testShare(
    layout,
    addColumns(layout, columns),
    subtractColumn(unchanged, addColumns(layout, overlap)),
  );
}

/** Returns the units that clearly moved in a direction, the most certain change first. */
export function movedUnits({ units }: UnitTests, direction: Direction): TestedUnit[] {
  const certain = ({ changeLow, changeHigh }: TestedUnit): number =>
    direction > 0 ? changeLow : -changeHigh;
  return units.filter((unit) => unit.direction === direction).sort((x, y) => certain(y) - certain(x));
}

export function totalChangeOf(units: readonly TestedUnit[]): number {
  return sum(units.map(({ change }) => change));
}

/** Returns the units that call one of `units`, or are called by one, with no other unit between. */
export function neighborsOf(
  { lines, subunits, subunitOf }: Attribution,
  units: readonly TestedUnit[],
): Set<number> {
  const given = new Set(units.map(({ column }) => column.unit));
  const neighbors = new Set<number>();
  for (let node = 1; given.size > 0 && node < subunitOf.length; node++) {
    const callee = subunits[subunitOf[node]!]!.unit;
    const caller = subunits[subunitOf[lines.parent[node]!]!]!.unit;
    if (given.has(callee)) neighbors.add(caller);
    if (given.has(caller)) neighbors.add(callee);
  }
  return neighbors;
}
