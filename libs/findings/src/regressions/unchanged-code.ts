/*
 * Profiles don't count requests, so we measure the load by the code that a release left alone. One
 * slower cost center (the code that a stack is charged to, usually its deepest own function) lowers
 * the shares of all others, so that they seem to have changed too. That is why cost centers are
 * removed one at a time, and the rest is tested again after each.
 */
import { largest, sum } from "@hearth/analysis/statistics";

import { MAX_UNCHANGED_Z } from "../thresholds.ts";
import { addColumns, type Column, ratioOf, subtractColumn } from "./row-table.ts";
import { testShare } from "./share-test.ts";
import type { CostCenterColumn, CostCenterTable } from "./cost-center-table.ts";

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
