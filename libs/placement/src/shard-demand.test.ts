import { describe, expect, it } from "@jest/globals";

import { loadOf, ShardDemand } from "./shard-demand.ts";
import { latestShardCount, type ShardSchedule } from "./shard-schedule.ts";

const at = (ms: number) => ({ monotonicMs: ms, unixMs: ms });
const always = (shardCount: number): ShardSchedule => [{ fromUnixMs: 0, shardCount }];

/** Lets two distributors report each second, and returns the second of each change, by count. */
function changesOf(seconds: number, loadAt: (second: number) => number, firstCount = 1): number[][] {
  const demand = new ShardDemand();
  const changes: number[][] = [];
  let schedule = always(firstCount);
  for (let report = 0; report < 2 * seconds; report++) {
    const second = report >> 1;
    const next = demand.report({ schedule, load: loadAt(second) / 2 }, at(500 * report));
    if (latestShardCount(next) !== latestShardCount(schedule)) changes.push([latestShardCount(next), second]);
    schedule = next;
  }
  return changes;
}

describe("ShardDemand", () => {
  it.each([
    { name: "is steady", loadAt: () => 5 },
    { name: "arrives once a minute", loadAt: (second: number) => (second % 60 === 0 ? 300 : 0) },
  ])("keeps a light load that $name in one shard", ({ loadAt }) => {
    expect(changesOf(3600, loadAt)).toEqual([]);
  });

  it("spreads a sudden heavy load within seconds", () => {
    expect(changesOf(11, () => 400)).toEqual([
      [2, 2],
      [4, 4],
      [8, 10],
    ]);
  });

  it("counts large profiles as several", () => {
    expect([loadOf(100), loadOf(1 << 20)]).toEqual([1, 4]);
  });

  it("does not move series back and forth when the load wavers around a limit", () => {
    const changes = changesOf(7200, (second) => (second % 600 < 300 ? 25 : 50));
    expect(changes.map(([count]) => count)).toEqual([2]);
  });

  it("returns to one shard in one step after a peak", () => {
    const changes = changesOf(3600, (second) => (second < 60 ? 400 : 5));
    expect(changes.filter(([, second]) => second! >= 60)).toEqual([[1, expect.any(Number)]]);
  });

  it("keeps the shards that distributors used under the previous leader", () => {
    expect(changesOf(600, () => 100, 8)).toEqual([]);
  });

  it("forgets its own count if another node has been the leader since", () => {
    const demand = new ShardDemand();
    demand.report({ schedule: always(8), load: 0 }, at(0));
    expect(demand.report({ schedule: always(2), load: 0 }, at(60_000))).toEqual(always(2));
  });

  it("takes over the history of changes, even if a new distributor reports first", () => {
    const schedule = [...always(4), { fromUnixMs: 500_000, shardCount: 2 }];
    const demand = new ShardDemand();
    demand.report({ schedule: [], load: 0 }, at(600_000));
    expect(demand.report({ schedule, load: 0 }, at(600_500))).toEqual(schedule);
  });
});
