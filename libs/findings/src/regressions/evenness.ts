/*
 * A total can change without any test firing: the change may be on one instance, which the tests
 * take for noise, or in many small functions. So "evenly" needs a measurement of its own.
 */
import { sum } from "@hearth/analysis/statistics";

import type { Measurement } from "./measure.ts";
import { mapSides, profileCountOf, type SideRows, type Sides, totalOf } from "./row-table.ts";

/**
 * Tells whether parts changed roughly in proportion to their whole: less than half of its change
 * lies in what the parts changed beyond that.
 */
export function isEven(parts: readonly Sides<number>[], whole: Sides<number>): boolean {
  const ratio = whole.b / whole.a;
  const excess = sum(parts.map(({ a, b }) => Math.max(0, Math.sign(ratio - 1) * (b - a * ratio))));
  return excess < Math.abs(whole.b - whole.a) / 2;
}

/** Tells whether a change of the total is in proportion in the code, and among the instances. */
export function hasChangedEvenly({ tests, rows }: Measurement, totalChange: number): boolean {
  const whole = { a: 1, b: 1 + totalChange };
  const costCenters = tests.costCenters.map(({ column }) =>
    mapSides(whole, (level, key) => (level * sum(column[key])) / tests.layout[key].total),
  );
  // The sides may have other instances, so we compare how unequal those of each side are.
  const busier = mapSides(whole, (level, key) => level * shareAboveMedian(rows[key]));
  return isEven(costCenters, whole) && isEven([busier], whole);
}

/** Returns the share of a side that its instance groups use beyond the median one, per profile. */
function shareAboveMedian({ rows, instanceGroups, total }: SideRows): number {
  const groups = Array.from(Map.groupBy(rows, (_, row) => instanceGroups[row]).values(), (own) => ({
    value: totalOf(own.flat()),
    count: sum(own.map(profileCountOf)),
  }));
  const usual = groups.map(({ value, count }) => value / count).sort((x, y) => x - y)[
    (groups.length - 1) >> 1
  ]!;
  return sum(groups.map(({ value, count }) => Math.max(0, value - usual * count))) / total;
}
