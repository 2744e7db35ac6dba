import { expect, it } from "@jest/globals";

import { merge, type PlacedRow, segmentOf } from "../../test/support/merge-fixture.ts";

function rowWith(labels: Record<string, string>): PlacedRow {
  const row = { timeMs: 1_700_000_000_000, id: 1, samples: [["main", 5n] as const] };
  return { tenant: "acme", service: "shop", row: { ...row, labels: { ...labels, service_name: "shop" } } };
}

it("drops a duplicate, whatever labels the other series of its blocks have", async () => {
  const retried = rowWith({ pod: "b", region: "eu" });
  // The first series of this block lacks `region`, so that label gets the last column.
  const mixed = segmentOf([rowWith({ pod: "a" }), retried], 1);

  const { duplicateRows, blocks } = await merge([mixed, segmentOf([retried], 2)]);

  expect(duplicateRows).toBe(1);
  expect(blocks[0]!.meta.datasets[0]!.seriesCount).toBe(2);
});
