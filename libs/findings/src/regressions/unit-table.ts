import type { Aggregate } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

import { MIN_TESTED_SHARE } from "../thresholds.ts";
import { type Attribution, RUNTIME, sumSubunits, sumUnits } from "./attribution.ts";
import {
  type Column,
  type Layout,
  mapSides,
  NO_COLUMN,
  rowsOf,
  type SideRows,
  type Sides,
  sumColumns,
} from "./row-table.ts";

/**
 * The units and subunits that are large enough to be tested, without the runtime. A unit is the
 * code that a stack is charged to, usually an own function, and subunits divide it by callee.
 */
export interface UnitTable {
  readonly layout: Layout;
  readonly units: readonly UnitColumn[];
  /** The sum of the smaller units. */
  readonly rest: Column;
}

export interface UnitColumn extends Column {
  readonly unit: number;
  /** Whether the unit was formed because it had changed. */
  readonly isGroup: boolean;
  /** Empty if the unit has only one subunit, since its test would repeat that of the unit. */
  readonly subunits: readonly SubunitColumn[];
}

export interface SubunitColumn extends Column {
  readonly subunit: number;
}

/**
 * Builds the table from the aggregates (sums of profiles) of the two sides of a comparison.
 *
 * @param periods - the sets of aggregates in which code must reach {@link MIN_TESTED_SHARE} to get
 *   a column. Reaching it in one set is enough.
 */
export function unitTableOf(
  attribution: Attribution,
  aggregates: Sides<readonly Aggregate[]>,
  periods: readonly (readonly Aggregate[])[] = [aggregates.a, aggregates.b],
): UnitTable & { readonly layout: Sides<SideRows> } {
  const { subunits, subunitOf } = attribution;
  const large = { units: new Set<number>(), subunits: new Set<number>() };
  for (const period of periods) {
    const bySubunit = sumSubunits(attribution, period);
    const minValue = MIN_TESTED_SHARE * sum(bySubunit);
    const isLarge = (value: number, i: number): boolean => i !== RUNTIME && value > 0 && value >= minValue;
    for (const [i, value] of bySubunit.entries()) if (isLarge(value, i)) large.subunits.add(i);
    for (const [i, value] of sumUnits(attribution, bySubunit).entries())
      if (isLarge(value, i)) large.units.add(i);
  }
  const layout = mapSides(aggregates, rowsOf);
  const columnsOf = (columnOfSubunit: readonly number[], count: number): Column[] =>
    sumColumns(
      layout,
      subunitOf.map((subunit) => columnOfSubunit[subunit]!),
      count,
    );
  const [unitIds, subunitIds] = [[...large.units], [...large.subunits]];
  const [unitPositions, subunitPositions] = [positionsOf(unitIds), positionsOf(subunitIds)];
  const unitColumns = columnsOf(
    subunits.map(({ unit }) => (unit === RUNTIME ? NO_COLUMN : (unitPositions.get(unit) ?? unitIds.length))),
    unitIds.length + 1,
  );
  const subunitColumns = columnsOf(
    subunits.map((_, subunit) => subunitPositions.get(subunit) ?? NO_COLUMN),
    subunitIds.length,
  ).map((column, i) => ({ ...column, subunit: subunitIds[i]! }));
  const byUnit = Map.groupBy(subunitColumns, ({ subunit }) => subunits[subunit]!.unit);
  const units = unitIds.map((unit, i) => {
    const whole = unitColumns[i]!;
    const isWhole = ({ a, b }: Column): boolean => sum(a) === sum(whole.a) && sum(b) === sum(whole.b);
    const own = (byUnit.get(unit) ?? []).filter((subunit) => !isWhole(subunit));
    return { ...whole, unit, isGroup: attribution.groups.has(unit), subunits: own };
  });
  return { layout, units, rest: unitColumns.at(-1)! };
}

function positionsOf(ids: readonly number[]): Map<number, number> {
  return new Map(ids.map((id, position) => [id, position]));
}
