import type { Comparison } from "@hearth/findings";
import { expect, it } from "@jest/globals";

import { readWarnings } from "./estimates.ts";
import { comparedSamplingInterval } from "./comparison.ts";

const estimate = { samplingInterval: 1_280_000_000, claim: "a value is within", errorPercent: 2.3 };

function estimated(warning: string, otherWarningsLength: number): Record<string, string> {
  const json = JSON.stringify({ ...estimate, otherWarningsLength });
  return { "x-hearth-warning": warning, "x-hearth-estimate": json };
}

it.each([
  { name: "no header", headers: {}, want: { warning: "" } },
  { name: "only warnings", headers: { "x-hearth-warning": "a; b" }, want: { warning: "a; b" } },
  { name: "only an estimate", headers: estimated("roughly", 0), want: { warning: "", estimate } },
  { name: "both", headers: estimated("a; b; roughly", 4), want: { warning: "a; b", estimate } },
])("an estimate is not a warning: $name", ({ headers, want }) => {
  expect(readWarnings(new Headers(headers))).toEqual(want);
});

it.each([
  { name: "A is the short side", a: 1000, b: 10_000, scale: 0.1, want: 10 },
  { name: "B is scaled up", a: 10_000, b: 1000, scale: 10, want: 100 },
  { name: "B is scaled down", a: 100, b: 1000, scale: 0.1, want: 1 },
  { name: "a filter leaves little", a: 50, b: 5, scale: 10, want: 100 },
])("the sampling interval of a comparison covers both sides: $name", ({ a, b, scale, want }) => {
  const sides = { a: { total: a }, b: { total: b }, estimate: { samplingInterval: 10, total: 1000 } };
  expect(comparedSamplingInterval(sides as Comparison, scale)).toBeCloseTo(want);
});
