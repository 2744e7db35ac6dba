import { expect, it } from "@jest/globals";

import { runSeed } from "./run-seed.ts";

it.each([1, 2])("breaks no rule with seed %i", (seed) => {
  expect(runSeed(seed, {}).violation).toBeUndefined();
});

it("repeats a run exactly for the same seed", () => {
  const [first, second] = [1, 2].map(() => runSeed(7, { isTraced: true }));
  expect(second?.lines).toEqual(first?.lines);
  expect(first?.lines.length).toBeGreaterThan(500);
});
