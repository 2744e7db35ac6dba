import { sum } from "@hearth/analysis/statistics";

import { MIN_CHANGE, MIN_TESTED_SHARE, MIN_UNCHANGED_SHARE } from "../thresholds.ts";
import type { Attribution, CallNames } from "./attribution.ts";
import { addColumns, type Column, largerShare, type Layout, subtractColumn } from "./row-table.ts";
import { MIN_PICKED_Z, type ShareTest, significantZ, testShare } from "./shares.ts";
import {
  type CostCenterColumn,
  type CostCenterTable,
  findUnchangedCode,
  type UnchangedCode,
} from "./cost-center-table.ts";

/**
 * A cost center is the code that a stack is charged to, usually a function of the service's own
 * code, rather than of a library or the runtime.
 */
export interface CostCenterTests {
  readonly layout: Layout;
  readonly unchanged: UnchangedCode;
  /** The share of the older side, not counting the runtime, that belongs to the unchanged code. */
  readonly unchangedShare: number;
  /**
   * False if too little code stayed the same to measure the load, that is, how much work the
   * service was given.
   */
  readonly isLoadKnown: boolean;
  readonly costCenters: readonly TestedCostCenter[];
  /** The smallest `z` (in standard errors) that counts as a change, given the number of tests. */
  readonly minZ: number;
}

export interface TestedCostCenter extends ShareTest {
  readonly column: CostCenterColumn;
  /** 1 if the cost center clearly costs more, -1 if it clearly costs less, and otherwise 0. */
  readonly direction: Direction | 0;
  /** The `z` that decided the direction. It may be that of one of the cost center's cost items. */
  readonly decidingZ: number;
  /** The functions that stand out inside the cost center, the steepest one first. */
  readonly inner: readonly InnerChange[];
}

/** A call inside a cost center whose callee has changed, with the callee's stacks. */
export interface InnerChange extends CallNames {
  readonly column: Column;
}

export type Direction = 1 | -1;

/**
 * Tests every cost center and cost item (a part of a cost center, such as one of its calls) against
 * the unchanged code: the code that kept its proportions.
 *
 * @param attempts - the number of comparisons among which the caller will pick the best. More
 *   attempts give noise more chances, so they raise `minZ`.
 */
export function testCostCenters(table: CostCenterTable, expectedLoad: number, attempts = 1): CostCenterTests {
  const { layout } = table;
  const unchanged = findUnchangedCode(table, expectedLoad);
  const isTested = (column: Column): boolean => largerShare(layout, column) >= MIN_TESTED_SHARE;
  const columns = table.costCenters.filter(isTested);
  const minZ = significantZ(
    attempts * columns.flatMap((costCenter) => [costCenter, ...costCenter.costItems.filter(isTested)]).length,
  );
  const costCenters = columns.map((column): TestedCostCenter => {
    const isClear = ({ z, change }: ShareTest): boolean =>
      Math.abs(z) >= Math.max(minZ, column.isSubtree ? MIN_PICKED_Z : 0) && Math.abs(change) >= MIN_CHANGE;
    const reference = referenceFor(unchanged, column);
    const test = testShare(layout, column, reference);
    // A new call stands out in its cost item long before it does in a large function. The cost
    // center must have changed at least half as much, or else the cost only moved between its
    // callees.
    const costItems = column.costItems
      .filter(isTested)
      .map((costItem) => testShare(layout, costItem, reference))
      .filter(({ change }) => test.change / change >= 0.5 && Math.abs(test.change) >= MIN_CHANGE);
    const decidingZ = Math.max(0, ...[test, ...costItems].filter(isClear).map(({ z }) => Math.abs(z)));
    const direction = decidingZ === 0 ? 0 : test.change > 0 ? 1 : -1;
    return { ...test, column, direction, decidingZ, inner: [] };
  });
  const unchangedShare =
    sum(unchanged.a) / sum(addColumns(layout, [table.rest, ...table.costCenters]).a) || 0;
  const isLoadKnown = sum(unchanged.b) > 0 && unchangedShare > MIN_UNCHANGED_SHARE;
  return { layout, unchanged, unchangedShare, isLoadKnown, costCenters, minZ };
}

/** Returns the unchanged code without a cost center. */
export function referenceFor(unchanged: UnchangedCode, costCenter: CostCenterColumn): Column {
  return unchanged.costCenters.has(costCenter) ? subtractColumn(unchanged, costCenter) : unchanged;
}

/** Tests several cost centers as one. */
export function testTogether(
  { layout, unchanged }: CostCenterTests,
  costCenters: readonly TestedCostCenter[],
): ShareTest {
  const columns = [...new Set(costCenters)].map(({ column }) => column);
  const overlap = columns.filter((column) => unchanged.costCenters.has(column));
  return testShare(
    layout,
    addColumns(layout, columns),
    subtractColumn(unchanged, addColumns(layout, overlap)),
  );
}

/** Returns the cost centers that clearly moved in a direction, the most certain change first. */
export function movedCostCenters({ costCenters }: CostCenterTests, direction: Direction): TestedCostCenter[] {
  const certain = ({ changeLow, changeHigh }: TestedCostCenter): number =>
    direction > 0 ? changeLow : -changeHigh;
  return costCenters
    .filter((costCenter) => costCenter.direction === direction)
    .sort((x, y) => certain(y) - certain(x));
}

export function totalChangeOf(costCenters: readonly TestedCostCenter[]): number {
  return sum(costCenters.map(({ change }) => change));
}

/** Returns the cost centers that directly call one of `costCenters`, or are called by one. */
export function neighborsOf(
  { lines, costItems, costItemOf }: Attribution,
  costCenters: readonly TestedCostCenter[],
): Set<number> {
  const given = new Set(costCenters.map(({ column }) => column.costCenter));
  const neighbors = new Set<number>();
  for (let node = 1; given.size > 0 && node < costItemOf.length; node++) {
    const callee = costItems[costItemOf[node]!]!.costCenter;
    const caller = costItems[costItemOf[lines.parent[node]!]!]!.costCenter;
    if (given.has(callee)) neighbors.add(caller);
    if (given.has(caller)) neighbors.add(callee);
  }
  return neighbors;
}
