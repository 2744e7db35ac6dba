import { expect, it } from "@jest/globals";

import { decodeTotals, reportTopFunctions, ServiceSums } from "../index.ts";

const TREE = {
  names: ["", "main.main", "main.serve", "encoding/json.Marshal", "runtime.mallocgc"],
  parent: [0, 0, 1, 2, 3, 2, 0],
  name: [0, 1, 2, 3, 4, 2, 4],
};

function reportOf(forRanking: boolean): Uint8Array {
  const sums = new ServiceSums({ pairRules: {}, prefixes: [], applications: "", search: "", forRanking });
  sums.add({ ...TREE, self: [0, 0, 1, 0, 4, 8, 16] }, "shop");
  sums.add({ ...TREE, self: [0, 3, 0, 5, 0, 7, 0] }, "shop");
  return sums.report().totals;
}

it.each(["own", "self", "total", "library"] as const)(
  "a report for a ranking is smaller, and gives the same list by %s",
  (measure) => {
    const prices = { perCoreHour: 0, perGbHour: 0, currency: "" };
    const options = { profileTypeId: "", divisorMs: 1000, measure, maxFunctions: 9, search: "", prices };
    const listOf = (report: Uint8Array) => reportTopFunctions([["", decodeTotals(report)]], options);
    expect(listOf(reportOf(true))).toEqual(listOf(reportOf(false)));
    expect(reportOf(true).length).toBeLessThan(reportOf(false).length);
  },
);
