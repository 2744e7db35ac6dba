import { SAMPLING_INTERVALS } from "@hearth/block";
import { expect, it } from "@jest/globals";

import { chooseSamplingInterval } from "./choose-sampling-interval.ts";

const TOTAL = 2 ** 40;

it.each([
  { name: "is kept if no samples are needed", minRetainedCount: 0, exactCostMs: TOTAL, retained: 2 },
  { name: "is stretched for the needed samples", minRetainedCount: 250, exactCostMs: TOTAL, retained: 256 },
  { name: "is stretched to at most a second", minRetainedCount: 1e6, exactCostMs: TOTAL, retained: 724 },
  { name: "is not stretched to reading all samples", minRetainedCount: 250, exactCostMs: 70, retained: 64 },
])("a small budget $name", ({ minRetainedCount, exactCostMs, retained }) => {
  // Each retained sample costs a millisecond.
  const costsMs = SAMPLING_INTERVALS.map((samplingInterval) =>
    Math.min(exactCostMs, TOTAL / samplingInterval),
  );
  const dryRun = {
    firstMs: 0,
    lastMs: 1,
    services: [],
    finestSamplingInterval: 0,
    refinement: 0,
    total: TOTAL,
  };
  const allowedDownsampling = { reads: "samples", hours: true, share: 1, minRetainedCount } as const;
  const { maxSamplingInterval } = chooseSamplingInterval(
    [{ ...dryRun, costsMs, exactCostMs }],
    allowedDownsampling,
    0.7,
  );
  expect(Math.round(TOTAL / maxSamplingInterval)).toBe(retained);
});
