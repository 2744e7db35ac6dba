import { expect, it } from "@jest/globals";

import { NO_SAMPLES } from "../regressions/compare-aggregates.ts";
import type { Finding } from "../regressions/finding.ts";
import { conclude } from "./conclude.ts";

const SIDE = { labelSelector: "{}", start: 0, end: 3_600_000, profileCount: 240 };
const PLAN = { type: "release", key: "", timeMs: 0, a: SIDE, b: SIDE, isComplete: true } as const;

const SAME: Finding = { ...NO_SAMPLES, verdict: "unchanged" };
const SLOWER: Finding = { ...NO_SAMPLES, verdict: "slower", change: 0.2, changeLow: 0.1 };
const SLIGHT = { ...SLOWER, changeLow: 0.03 };
const HANDLER = { ...SLOWER, mayBeTraffic: true };

it.each([
  ["a clear rise in one region", [SLOWER, SAME], true],
  ["a slight rise in one region", [SLIGHT, SAME], false],
  ["a slight rise in two", [SLIGHT, SLIGHT], true],
  ["the rise of a whole handler in one region", [HANDLER, SAME], false],
  ["the rise of a whole handler in two", [HANDLER, HANDLER], true],
])("decides whether %s is a regression", (_, findings, isRegression) => {
  const pairs = ["eu", "us"].map((region) => ({ a: SIDE, b: SIDE, cohort: { region } }));

  const { finding } = conclude(PLAN, { pairs, otherwise: NO_SAMPLES, isReplacement: false }, findings);

  expect(finding.verdict === "slower").toBe(isRegression);
});

it.each([
  { verdict: "unclear", plan: PLAN, b: SIDE },
  { verdict: "too_early", plan: { ...PLAN, isComplete: false }, b: { ...SIDE, end: 300_000 } },
])("keeps the explanation of a rise whose verdict is $verdict", ({ verdict, plan, b }) => {
  const explanation = {
    amount: { profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", a: 1e9, b: 2e9 },
  };
  const chosen = {
    pairs: [{ a: SIDE, b, cohort: { region: "eu" } }],
    otherwise: NO_SAMPLES,
    isReplacement: false,
  };

  const { finding } = conclude(plan, chosen, [{ ...SLIGHT, change: 0.05, explanation }]);

  expect(finding).toMatchObject({
    verdict,
    explanation,
    summary: expect.stringContaining("1 core to 2 cores"),
  });
});
