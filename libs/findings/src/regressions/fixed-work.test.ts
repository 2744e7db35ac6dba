import { describe, expect, it } from "@jest/globals";

import { NO_SAMPLES } from "./compare-aggregates.ts";
import { evaluateFixedWork } from "./fixed-work.ts";

const OPTIONS = { maxIncrease: 0.1, noise: 0.12, testCount: 1 };
const steady = (cost: number): number[] => [0.99, 1, 1.01, 1, 1].map((factor) => factor * cost);

describe("evaluateFixedWork", () => {
  it.each([
    { name: "twice the cost", a: [100], b: [200], want: "slower" },
    { name: "half the cost", a: [100], b: [50], want: "faster" },
    { name: "a fifth more in single runs", a: [100], b: [120], want: "noise" },
    { name: "a fifth more in steady runs", a: steady(100), b: steady(120), want: "slower" },
    { name: "a fifth more in scattered runs", a: [70, 100, 140], b: [85, 120, 170], want: "noise" },
    {
      name: "a certain rise below the limit",
      a: steady(100),
      b: steady(108),
      noise: 0.01,
      want: "unchanged",
    },
    { name: "a function that grew", a: [100], b: [105], grew: 0.2, want: "slower" },
    {
      name: "a function that grew by less than the limit",
      a: [100],
      b: [105],
      grew: 0.08,
      want: "unchanged",
    },
    { name: "a function that only seems to grow", a: [100], b: [80], grew: 0.5, want: "unchanged" },
    { name: "a function that grew in a faster run", a: [100], b: [90], grew: 0.2, want: "unclear" },
    {
      name: "a function that grew in steadily faster runs",
      a: steady(100),
      b: steady(90),
      grew: 0.2,
      want: "unchanged",
    },
  ])("calls $name $want", ({ a, b, grew, noise = OPTIONS.noise, want }) => {
    const finding = grew
      ? { ...NO_SAMPLES, verdict: "slower" as const, change: grew, changeLow: grew / 2 }
      : undefined;
    expect(
      evaluateFixedWork({ costs: { a, b }, samplingVariance: 0, finding }, { ...OPTIONS, noise }).verdict,
    ).toBe(want);
  });

  it("asks for more evidence among many benchmarks", () => {
    const work = { costs: { a: [100], b: [160] }, samplingVariance: 0, finding: undefined };
    expect([1, 50].map((testCount) => evaluateFixedWork(work, { ...OPTIONS, testCount }).verdict)).toEqual([
      "slower",
      "noise",
    ]);
  });
});
