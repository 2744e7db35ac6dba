import { SAMPLING_INTERVALS } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";

import { chooseSamplingInterval, type LeafDryRun, MAX_BUDGET_FACTOR } from "./choose-sampling-interval.ts";
import type { AllowedDownsampling } from "./query-scope.ts";

const TOTAL = 2 ** 40;

/** Each retained sample costs a millisecond, besides `fixedMs`. */
function choose(
  budgetMs: number,
  { fixedMs = 0, ...dryRun }: Partial<LeafDryRun> & { fixedMs?: number } = {},
  more: Partial<AllowedDownsampling> = {},
) {
  const costsMs = SAMPLING_INTERVALS.map((samplingInterval) => fixedMs + TOTAL / samplingInterval);
  const usual = {
    firstMs: 0,
    lastMs: 1000,
    services: ["shop"],
    exactCostMs: TOTAL,
    finestSamplingInterval: 0,
    refinement: 0,
  };
  return chooseSamplingInterval(
    [{ ...usual, costsMs, total: TOTAL, ...dryRun }],
    { reads: "samples", hours: true, share: 1, ...more },
    budgetMs,
  );
}

describe("chooseSamplingInterval", () => {
  it.each([
    { name: "takes the finest subsamples that fit", dryRun: {}, share: 1, samplingInterval: 2 ** 10 },
    { name: "keeps to the query's share", dryRun: {}, share: 1 / 4, samplingInterval: 2 ** 12 },
    {
      name: "ignores a cost that no choice avoids",
      dryRun: { fixedMs: 2 ** 35 },
      share: 1,
      samplingInterval: 2 ** 10,
    },
    {
      name: "is no finer than a rollup allows",
      dryRun: { finestSamplingInterval: 4000 },
      share: 1,
      samplingInterval: 2 ** 12,
    },
    {
      name: "prices a leaf that is read more finely",
      dryRun: { refinement: 2 },
      share: 1,
      samplingInterval: 2 ** 11,
    },
  ])("$name", ({ dryRun, share, samplingInterval }) => {
    expect(choose(2 ** 30, dryRun, { share })).toMatchObject({
      maxSamplingInterval: samplingInterval,
      isAccurate: true,
    });
  });

  it("overdraws its budget only for accuracy, and only so far", () => {
    const choices = SAMPLING_INTERVALS.slice(0, 60).map((ms) => ({
      budgetMs: 1.01 * ms,
      ...choose(1.01 * ms),
    }));
    const neededMs = choices.find(({ isAccurate }) => isAccurate)!.costMs;
    for (const { budgetMs, costMs, isAccurate } of choices) {
      expect(costMs).toBeLessThanOrEqual(
        Math.max(budgetMs, Math.min(neededMs, MAX_BUDGET_FACTOR * budgetMs)),
      );
      expect(isAccurate).toBe(neededMs <= MAX_BUDGET_FACTOR * budgetMs);
    }
  });

  it("wants more samples for a series with many steps", () => {
    const steps = { startMs: 0, endMs: 1000, stepMs: 1 };
    expect([choose(1e6).isAccurate, choose(1e6, {}, { steps }).isAccurate]).toEqual([true, false]);
  });
});
