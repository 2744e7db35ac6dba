import { expect, it } from "@jest/globals";

import { runSeed } from "./run-seed.ts";
import { World } from "./world.ts";
import { drawSwarm } from "./swarm.ts";
import { operate } from "./operations/operator.ts";

it.each([1, 2])("breaks no rule with seed %i", async (seed) => {
  expect((await runSeed(seed, {})).violation).toBeUndefined();
});

it("repeats a run exactly for the same seed", async () => {
  const [first, second] = [await runSeed(7, { isTraced: true }), await runSeed(7, { isTraced: true })];
  expect(second?.lines).toEqual(first?.lines);
  expect(first?.lines.length).toBeGreaterThan(500);
});

// These seeds lead to the named situations only while `Operator` draws the same random numbers.
// After changing its draws, search for new seeds.
it.each([
  { seed: 1375, name: "a rebuild registers segments that were deleted while the clock was behind" },
  { seed: 2035, name: "an older index has a deletion that has since been split twice" },
  { seed: 3497, name: "both a block and its rewrite were merged, which a rebuild must report" },
  { seed: 4186, name: "a merge repeats an output that a rebuild has discarded" },
  { seed: 4434, name: "a deletion from a clock that was behind is split" },
  { seed: 5105, name: "the index is lost right after a deletion was split" },
  { seed: 6256, name: "a copy of the bucket has the sources of an expired block" },
  { seed: 6413, name: "a copy of the bucket has an object whose removal is still remembered" },
  { seed: 6789, name: "a job is run again after a rebuild has discarded one of its outputs" },
  { seed: 8235, name: "a rebuild meets an orphan that is about to be removed" },
])("breaks no rule if $name", async ({ seed }) => {
  const swarm = drawSwarm(seed);
  const tiers = { ...swarm.tiers, rollupMinBytes: 0 };
  await expect(operate(new World(seed, { ...swarm, tiers }))).resolves.toBeUndefined();
});
