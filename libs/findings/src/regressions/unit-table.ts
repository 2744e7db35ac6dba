import type { Cell } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

import { MIN_TESTED_SHARE } from "../thresholds.ts";
import { type Attribution, RUNTIME, sumParts, sumUnits } from "./attribution.ts";
import {
  type Column,
  type Layout,
  mapSides,
  NO_COLUMN,
  rowsOf,
  type SideRows,
  type Sides,
  sumColumns,
} from "./cell-table.ts";

/** The units and parts that are large enough to be tested, without the runtime. */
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
  /** Empty if the unit has only one part, since testing that part would repeat the unit's test. */
  readonly parts: readonly PartColumn[];
}

export interface PartColumn extends Column {
  readonly part: number;
}

/**
 * Builds the table of two sides.
 *
 * @param periods - the sets of cells in which code must reach {@link MIN_TESTED_SHARE} to get a
 *   column. One set is enough.
 */
export function unitTableOf(
  attribution: Attribution,
  cells: Sides<readonly Cell[]>,
  periods: readonly (readonly Cell[])[] = [cells.a, cells.b],
): UnitTable & { readonly layout: Sides<SideRows> } {
  const { parts, partOf } = attribution;
  const large = { units: new Set<number>(), parts: new Set<number>() };
  for (const period of periods) {
    const byPart = sumParts(attribution, period);
    const minValue = MIN_TESTED_SHARE * sum(byPart);
    const isLarge = (value: number, i: number): boolean => i !== RUNTIME && value > 0 && value >= minValue;
    for (const [i, value] of byPart.entries()) if (isLarge(value, i)) large.parts.add(i);
    for (const [i, value] of sumUnits(attribution, byPart).entries())
      if (isLarge(value, i)) large.units.add(i);
  }
  const layout = mapSides(cells, rowsOf);
  const columnsOf = (columnOfPart: readonly number[], count: number): Column[] =>
    sumColumns(
      layout,
      partOf.map((part) => columnOfPart[part]!),
      count,
    );
  const [unitIds, partIds] = [[...large.units], [...large.parts]];
  const [unitPositions, partPositions] = [positionsOf(unitIds), positionsOf(partIds)];
  const unitColumns = columnsOf(
    parts.map(({ unit }) => (unit === RUNTIME ? NO_COLUMN : (unitPositions.get(unit) ?? unitIds.length))),
    unitIds.length + 1,
  );
  const partColumns = columnsOf(
    parts.map((_, part) => partPositions.get(part) ?? NO_COLUMN),
    partIds.length,
  ).map((column, i) => ({ ...column, part: partIds[i]! }));
  const byUnit = Map.groupBy(partColumns, ({ part }) => parts[part]!.unit);
  const units = unitIds.map((unit, i) => {
    const whole = unitColumns[i]!;
    const isWhole = ({ a, b }: Column): boolean => sum(a) === sum(whole.a) && sum(b) === sum(whole.b);
    const own = (byUnit.get(unit) ?? []).filter((part) => !isWhole(part));
    return { ...whole, unit, isGroup: attribution.groups.has(unit), parts: own };
  });
  return { layout, units, rest: unitColumns.at(-1)! };
}

function positionsOf(ids: readonly number[]): Map<number, number> {
  return new Map(ids.map((id, position) => [id, position]));
}
