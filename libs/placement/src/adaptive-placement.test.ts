import { describe, expect, it } from "@jest/globals";

import { AdaptivePlacement, type PlacementRule } from "./adaptive-placement.ts";

const DATASET = { tenant: "acme", service: "cart" };
const LIMITS = { unitBytes: 100, maxShards: 64, burstWindowMs: 10_000, decayWindowMs: 20_000 };

/**
 * Simulates a distributor that follows the placement rules, with a one-second round for each entry
 * in `rates`. Returns the dataset's rule after each round.
 */
function run(
  rates: readonly number[],
  { seriesCount = 100, writerCount = 50, held = [] as PlacementRule[] } = {},
) {
  const placement = new AdaptivePlacement(1_000, () => LIMITS);
  let rules = placement.poll({ rules: held, writerCount }, 0);
  return rates.map((rate, round) => {
    const used = Math.min(seriesCount, rules[0]?.shardCount ?? 1);
    for (let shard = 1; shard <= used; shard++)
      placement.observe({ ...DATASET, shard, sizeBytes: rate / used });
    rules = placement.poll({ rules, writerCount }, (round + 1) * 1_000);
    return rules[0];
  });
}

const steady = (rate: number, rounds: number): number[] => Array<number>(rounds).fill(rate);

describe("AdaptivePlacement", () => {
  it.each([
    { name: "a quiet dataset needs no rule", rates: steady(90, 30), want: undefined },
    { name: "a single spike changes nothing", rates: [10, 300, 10], want: undefined },
    { name: "a busy dataset soon gets a shard per unit", rates: steady(950, 2), want: 10 },
    { name: "a steady dataset keeps its shards", rates: steady(950, 100), want: 10 },
    { name: "there are no more shards than writers", rates: steady(90_000, 10), want: 50 },
    { name: "a pause changes nothing", rates: [...steady(950, 30), ...steady(0, 19)], want: 10 },
    { name: "a lasting decline frees shards", rates: [...steady(950, 30), ...steady(250, 45)], want: 3 },
    {
      name: "a dataset that ends loses its rule",
      rates: [...steady(950, 30), ...steady(0, 45)],
      want: undefined,
    },
  ])("$name", ({ rates, want }) => {
    expect(run(rates).at(-1)).toEqual(want && { ...DATASET, shardCount: want, isSkewed: false });
  });

  it("splits series if a few of them carry the load", () => {
    expect(run(steady(950, 10), { seriesCount: 2 }).at(-1)?.isSkewed).toBe(true);
  });

  it("continues with the rules of the previous leader", () => {
    const rule = { ...DATASET, shardCount: 10, isSkewed: true };
    expect(run(steady(950, 50), { held: [rule] })).toEqual(Array.from({ length: 50 }, () => rule));
  });
});
