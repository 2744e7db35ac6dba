import type { Comparison } from "@hearth/findings";
import { expect, it } from "@jest/globals";

import { splitWarning } from "./estimates.ts";
import { comparedSamplingInterval } from "./comparison.ts";

const claim = "the total of the selected stacks is within 0.3%, and a value with 1% of it is within";
const SENTENCE = `this result is an estimate from a part of the samples: ${claim} +/-2.3% (sampling_interval=1280000000), send the header X-Hearth-Exact: true for exact numbers`;
const estimate = { samplingInterval: 1_280_000_000, claim, errorPercent: 2.3 };

it.each([
  { name: "no header", header: null, want: { warning: "" } },
  { name: "only warnings", header: "a; b", want: { warning: "a; b" } },
  { name: "only an estimate", header: SENTENCE, want: { warning: "", estimate } },
  { name: "both", header: `a; b; ${SENTENCE}`, want: { warning: "a; b", estimate } },
])("an estimate is not a warning: $name", ({ header, want }) => {
  expect(splitWarning(header)).toEqual(want);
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
