import { expect, it } from "@jest/globals";

import { reportHistory } from "../index.ts";

const grid = { startMs: 0, stepMs: 60_000, stepCount: 2 };
const whole = { grid, startMs: 0, endMs: 120_000, gaugeUnitMs: 15_000 };

// The service always uses 1 per second, so each of its profiles holds 15.
it.each([
  { name: "whole steps", times: {}, counts: [4, 4], want: [1, 1] },
  {
    name: "a range that cuts steps",
    times: { startMs: 30_000, endMs: 105_000 },
    counts: [2, 3],
    want: [1, 1],
  },

  {
    name: "a recording shorter than a step",
    times: { startMs: 70_000, endMs: 100_000 },
    counts: [0, 2],
    want: [-1, 1],
  },
])("a steady service has a steady level in $name", ({ times, counts, want }) => {
  const sums = {
    hasProfiles: Uint8Array.from(counts, Math.sign),
    instanceMs: new Float64Array(2),
    totals: Float64Array.from(counts, (count) => 15 * count),
    functions: [],
  };
  expect(reportHistory(sums, { ...whole, ...times }, false).totalPoints).toEqual(want);
});
