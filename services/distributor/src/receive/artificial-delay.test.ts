import { describe, expect, it } from "@jest/globals";
import { remainingDelayMs } from "./artificial-delay.ts";

describe("remainingDelayMs", () => {
  it.each([
    { name: "all of the delay", targetMs: 1000, elapsedMs: 0, randomUnit: 0.5, want: 1000 },
    { name: "at least 90%", targetMs: 1000, elapsedMs: 0, randomUnit: 0, want: 900 },
    { name: "at most 110%", targetMs: 1000, elapsedMs: 0, randomUnit: 0.9999, want: 1100 },
    { name: "less the elapsed time", targetMs: 1000, elapsedMs: 300.4, randomUnit: 0.5, want: 700 },
    {
      name: "nothing after the delay has elapsed",
      targetMs: 1000,
      elapsedMs: 1200,
      randomUnit: 0.5,
      want: 0,
    },
    { name: "nothing without a delay", targetMs: 0, elapsedMs: 0, randomUnit: 0.9, want: 0 },
  ])("is $name", ({ want, ...delay }) => {
    expect(remainingDelayMs(delay)).toBe(want);
  });
});
