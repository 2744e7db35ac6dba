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
  { seed: 48, name: "an older index has a corrupt block that has since been merged" },
  { seed: 433, name: "a leftover that names a corrupt block as its replacement is gone" },
  { seed: 1826, name: "a rebuild stops after it has registered a segment for some tenants" },
  { seed: 2743, name: "the source of a corrupt block is removed, but its segments are not" },
  { seed: 2749, name: "a corrupt block outlasts its replacement, which was deleted" },
  { seed: 3419, name: "an older index has a corrupt block whose sources were merged again" },
  { seed: 4038, name: "a copy of the bucket has a corrupt merge of deleted sources" },
  { seed: 6791, name: "a start comes across a corrupt block beside an unknown segment" },
  { seed: 8820, name: "a copy of the bucket has a smaller merge with the time of a missing one" },
])("breaks no rule if $name", async ({ seed }) => {
  await expect(operate(new World(seed, drawSwarm(seed)), false)).resolves.toBeUndefined();
});

it.each([
  { seed: 1043, name: "a corrupt block from a wrong clock is newer than a dead letter" },
  { seed: 1096, name: "a missing block of sums begins after its first source" },
  { seed: 2063, name: "a missing block of an older index bars one of the last two hours" },
])("breaks no rule, with the outages that its seed draws, if $name", async ({ seed }) => {
  await expect(operate(new World(seed, drawSwarm(seed)))).resolves.toBeUndefined();
});
