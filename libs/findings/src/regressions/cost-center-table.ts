import type { Aggregate } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { MAX_UNCHANGED_Z, MIN_TESTED_SHARE } from "../thresholds.ts";
import { type Attribution, RUNTIME, sumCostItems, sumCostCenters } from "./attribution.ts";
import {
  addColumns,
  type Column,
  type Layout,
  mapSides,
  NO_COLUMN,
  ratioOf,
  rowsOf,
  type SideRows,
  type Sides,
  subtractColumn,
  sumColumns,
} from "./row-table.ts";
import { testShare } from "./shares.ts";

/**
 * The cost centers and cost items that are large enough to be tested, without the language's
 * runtime. A cost center is the code that a stack is charged to, usually a function of the user's
 * own code, and cost items divide it by callee.
 */
export interface CostCenterTable {
  readonly layout: Layout;
  readonly costCenters: readonly CostCenterColumn[];
  /** The sum of the smaller cost centers. */
  readonly rest: Column;
}

export interface CostCenterColumn extends Column {
  readonly costCenter: number;
  /** Whether the cost center is a function with all its callees, split off because it changed. */
  readonly isSubtree: boolean;
  /** Empty if there is only one item, since its test would repeat that of the cost center. */
  readonly costItems: readonly CostItemColumn[];
}

export interface CostItemColumn extends Column {
  readonly costItem: number;
}

/**
 * Builds the table from the aggregates of the two sides of a comparison.
 *
 * @param periods - the sets of aggregates in which code must reach {@link MIN_TESTED_SHARE} to get
 *   a column. Reaching it in one set is enough.
 */
export function costCenterTableOf(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
  periods: readonly (readonly Aggregate[])[] = [aggregates.a, aggregates.b],
): CostCenterTable & { readonly layout: Sides<SideRows> } {
  const { costItems, costItemOf } = attribution;
  const large = { costCenters: new Set<number>(), costItems: new Set<number>() };
  for (const period of periods) {
    const byItem = sumCostItems(attribution, period);
    const minValue = MIN_TESTED_SHARE * sum(byItem);
    const isLarge = (value: number, i: number): boolean => i !== RUNTIME && value > 0 && value >= minValue;
    for (const [i, value] of byItem.entries()) if (isLarge(value, i)) large.costItems.add(i);
    for (const [i, value] of sumCostCenters(attribution, byItem).entries())
      if (isLarge(value, i)) large.costCenters.add(i);
  }
  const layout = mapSides(aggregates, rowsOf);
  const columnsOf = (columnOfItem: readonly number[], count: number): Column[] =>
    sumColumns(
      layout,
      costItemOf.map((costItem) => columnOfItem[costItem]!),
      count,
    );
  const [centerIds, itemIds] = [[...large.costCenters], [...large.costItems]];
  const [centerPositions, itemPositions] = [positionsOf(centerIds), positionsOf(itemIds)];
  const centerColumns = columnsOf(
    costItems.map(({ costCenter }) =>
      costCenter === RUNTIME ? NO_COLUMN : (centerPositions.get(costCenter) ?? centerIds.length),
    ),
    centerIds.length + 1,
  );
  const itemColumns = columnsOf(
    costItems.map((_, costItem) => itemPositions.get(costItem) ?? NO_COLUMN),
    itemIds.length,
  ).map((column, i) => ({ ...column, costItem: itemIds[i]! }));
  const byCenter = Map.groupBy(itemColumns, ({ costItem }) => costItems[costItem]!.costCenter);
  const costCenters = centerIds.map((costCenter, i) => {
    const whole = centerColumns[i]!;
    const isWhole = ({ a, b }: Column): boolean => sum(a) === sum(whole.a) && sum(b) === sum(whole.b);
    const own = (byCenter.get(costCenter) ?? []).filter((costItem) => !isWhole(costItem));
    return { ...whole, costCenter, isSubtree: attribution.subtrees.has(costCenter), costItems: own };
  });
  return { layout, costCenters, rest: centerColumns.at(-1)! };
}

function positionsOf(ids: readonly number[]): Map<number, number> {
  return new Map(ids.map((id, position) => [id, position]));
}

/*
 * Profiles don't count requests, so we measure the load by the code that a release left alone. One
 * slower cost center (the code that a stack is charged to, usually its deepest own function) lowers
 * the shares of all others, so that they seem to have changed too. That is why cost centers are
 * removed one at a time, and the rest is tested again after each.
 */

/** The code that kept its proportions. Its growth is the load. */
export interface UnchangedCode extends Column {
  /** The large cost centers that belong to it. The small ones always do. */
  readonly costCenters: ReadonlySet<CostCenterColumn>;
  /** The work that the newer side (B) did, divided by the work that the older side (A) did. */
  readonly load: number;
}

/**
 * Starts with the cost centers that exist on both sides, and removes the one that moved most until
 * the others agree.
 *
 * @param expectedLoad - the load if nothing else is known. It only breaks ties: of the last two
 *   cost centers, each has moved as far as the other.
 */
export function findUnchangedCode(
  { layout, costCenters, rest }: CostCenterTable,
  expectedLoad: number,
): UnchangedCode {
  const kept = new Set(costCenters.filter(({ a, b }) => sum(a) > 0 && sum(b) > 0));
  for (;;) {
    const all = addColumns(layout, [rest, ...kept]);
    const moves = Array.from(kept, (costCenter) => {
      const { z } = testShare(layout, costCenter, subtractColumn(all, costCenter));
      return { costCenter, z: Math.abs(z), surprise: Math.abs(Math.log(ratioOf(costCenter) / expectedLoad)) };
    });
    const maxZ = Math.max(...moves.map(({ z }) => z));
    if (maxZ <= MAX_UNCHANGED_Z) {
      const load = ratioOf(all);
      return { ...all, costCenters: kept, load: load > 0 && load < Infinity ? load : expectedLoad };
    }
    const candidates = moves.filter(({ z }) => z >= 0.9 * maxZ);
    kept.delete(largest(candidates, ({ surprise }) => surprise)!.costCenter);
  }
}
