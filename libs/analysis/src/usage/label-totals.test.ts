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

it.each([
  { id: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", intervalMs: 15_000, want: [4, 8] },
  { id: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", intervalMs: 120_000, want: [0.5, 1] },
  { id: "goroutine:goroutine:count:goroutine:count", intervalMs: 15_000, want: [60, 120] },
])("the points of $id every $intervalMs ms are level until it doubles", ({ id, intervalMs, want }) => {
  const grid = { startMs: 0, stepMs: 5000, stepCount: 720 };
  // The profiles begin after 20 minutes, and double after 40.
  const timesMs = Array.from({ length: 2_400_000 / intervalMs }, (_, i) => 1_200_000 + i * intervalMs);
  const usage = measureUsage([{ timesMs, totals: timesMs.map((ms) => (ms < 2_400_000 ? 60 : 120)) }], grid);
  const options = { grid, profileTypeId: "", maxValues: 10, divisorMs: 3_600_000, includePoints: true };
  const [type] = reportLabelTotals(new Map([[id, [usage]]]), [], options).profileTypes;
  expect(type!.firstMs).toBe(1_200_000);
  expect([...new Set(type!.points)]).toEqual([-1, ...want]);
});
