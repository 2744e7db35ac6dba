/*
 * Profiles don't count calls, so a function that runs more often looks like one that became
 * slower. But if a path runs more often, everything on that path grows together.
 */
import { sumCells, sumFunctions, selfByFunctionNode } from "@hearth/analysis";
import { largest } from "@hearth/analysis/statistics";

import { mapSides } from "./cell-table.ts";
import type { Measurement } from "./measure.ts";
import { MIN_CHANGE, type TestedUnit } from "./unit-tests.ts";

/**
 * Returns the own function under which the other code grew together with the unit, or undefined if
 * the unit grew alone.
 */
export function findBusierPath(
  { attribution, cells, tests }: Measurement,
  { column }: TestedUnit,
): string | undefined {
  const { lines, functions, index, parts, partOf } = attribution;
  const { a, b } = mapSides(cells, (side, key) => {
    const scale = 1 / (tests.layout.a.total * (key === "b" ? tests.unchanged.load : 1));
    const all = sumCells(lines, side).map((value) => value * scale);
    const ofUnit = all.map((value, node) => (parts[partOf[node]!]!.unit === column.unit ? value : 0));
    const sumsOf = (self: Float64Array) => sumFunctions(index, selfByFunctionNode(functions, self));
    return { all: sumsOf(all), unit: sumsOf(ofUnit) };
  });
  const paths = functions.names.flatMap((name, i) => {
    if (index.owners[i] !== "own") return [];
    const unit = mapSides({ a, b }, (side) => side.unit.totalByName[i]!);
    if (unit.b - unit.a < (b.unit.total - a.unit.total) / 2) return [];
    const other = mapSides({ a, b }, (side, key) => side.all.totalByName[i]! - unit[key]);
    const grewTogether =
      other.a > 0 && other.b >= MIN_CHANGE && Math.log(other.b / other.a) >= Math.log(unit.b / unit.a) / 2;
    return grewTogether
      ? { name, ratio: (unit.b + other.b) / (unit.a + other.a), size: unit.a + other.a }
      : [];
  });
  // The callers of a busier endpoint also grow, but less. Its callees grow as much, but are
  // smaller.
  const steepest = Math.max(...paths.map(({ ratio }) => Math.log(ratio)));
  return largest(
    paths.filter(({ ratio }) => Math.log(ratio) >= 0.8 * steepest),
    ({ size }) => size,
  )?.name;
}
