import { SURVEYED_QUANTA } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";

import { chooseQuantum, type LeafSurvey, MAX_OVERDRAFT } from "./choose-quantum.ts";
import type { Tolerance } from "./query-scope.ts";

const TOTAL = 2 ** 40;

/** Each pick costs a millisecond, besides `fixedMs`. */
function choose(
  budgetMs: number,
  { fixedMs = 0, ...survey }: Partial<LeafSurvey> & { fixedMs?: number } = {},
  more: Partial<Tolerance> = {},
) {
  const costsMs = SURVEYED_QUANTA.map((quantum) => fixedMs + TOTAL / quantum);
  const usual = {
    firstMs: 0,
    lastMs: 1000,
    services: ["shop"],
    exactCostMs: TOTAL,
    finestQuantum: 0,
    refinement: 0,
  };
  return chooseQuantum(
    [{ ...usual, costsMs, total: TOTAL, ...survey }],
    { reads: "samples", hours: true, share: 1, ...more },
    budgetMs,
  );
}

describe("chooseQuantum", () => {
  it.each([
    { name: "takes the finest copies that fit", survey: {}, share: 1, quantum: 2 ** 10 },
    { name: "keeps to the query's share", survey: {}, share: 1 / 4, quantum: 2 ** 12 },
    {
      name: "ignores a cost that no choice avoids",
      survey: { fixedMs: 2 ** 35 },
      share: 1,
      quantum: 2 ** 10,
    },
    { name: "is no finer than a rollup allows", survey: { finestQuantum: 4000 }, share: 1, quantum: 2 ** 12 },
    { name: "prices a leaf that is read more finely", survey: { refinement: 2 }, share: 1, quantum: 2 ** 11 },
  ])("$name", ({ survey, share, quantum }) => {
    expect(choose(2 ** 30, survey, { share })).toMatchObject({ maxQuantum: quantum, isAccurate: true });
  });

  it("overdraws its budget only for accuracy, and only so far", () => {
    const choices = SURVEYED_QUANTA.slice(0, 60).map((ms) => ({ budgetMs: 1.01 * ms, ...choose(1.01 * ms) }));
    const neededMs = choices.find(({ isAccurate }) => isAccurate)!.costMs;
    for (const { budgetMs, costMs, isAccurate } of choices) {
      expect(costMs).toBeLessThanOrEqual(Math.max(budgetMs, Math.min(neededMs, MAX_OVERDRAFT * budgetMs)));
      expect(isAccurate).toBe(neededMs <= MAX_OVERDRAFT * budgetMs);
    }
  });

  it("wants more picks for a series with many steps", () => {
    const steps = { startMs: 0, endMs: 1000, stepMs: 1 };
    expect([choose(1e6).isAccurate, choose(1e6, {}, { steps }).isAccurate]).toEqual([true, false]);
  });
});
