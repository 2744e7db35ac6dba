import { expect, it } from "@jest/globals";
import { measureUsage } from "./usage.ts";

import { reportLabelTotals } from "../index.ts";

it("a gauge's samples without a label have their own level, even if every profile has the label", () => {
  const profileTypeId = "goroutine:goroutine:count:goroutine:count";
  const grid = { startMs: 0, stepMs: 15_000, stepCount: 2 };
  const usage = measureUsage([{ timesMs: [0, 15_000], totals: [130, 130] }], grid);
  const tally = {
    name: "job",
    value: "a",
    total: 200,
    profileCount: 2,
    sharedCount: 2,
    firstMs: 0,
    lastMs: 15_000,
  };
  const options = { grid, profileTypeId, maxValues: 10, divisorMs: 30_000 };
  expect(reportLabelTotals(new Map([[profileTypeId, [usage]]]), [tally], options)).toMatchObject({
    profileTypes: [{ level: 130 }],
    labels: [
      {
        values: [
          { value: "a", level: 100 },
          { value: "", level: 30 },
        ],
      },
    ],
  });
});
