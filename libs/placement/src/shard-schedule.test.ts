import { describe, expect, it } from "@jest/globals";

import { shardCountAt, type ShardSchedule, withShardCount } from "./shard-schedule.ts";

const MINUTE = 60_000;
const NOW = 1000 * MINUTE;
const schedule: ShardSchedule = [
  { fromUnixMs: NOW - 300 * MINUTE, shardCount: 8 },
  { fromUnixMs: NOW - 200 * MINUTE, shardCount: 2 },
  { fromUnixMs: NOW - 10 * MINUTE, shardCount: 4 },
];

describe("a schedule of shards", () => {
  it.each([
    { name: "a new profile the latest count", ageMs: 0, want: 4 },
    { name: "an earlier profile the count of its time", ageMs: 59 * MINUTE, want: 2 },
    { name: "an import of old profiles the latest count", ageMs: 250 * MINUTE, want: 4 },
  ])("gives $name", ({ ageMs, want }) => {
    expect(shardCountAt(schedule, NOW - ageMs, NOW)).toBe(want);
  });

  it("moves no profile of the last hour, nor one that is sent before the next poll", () => {
    const times = Array.from({ length: 3603 }, (_, second) => NOW + 2000 - 1000 * second);
    const counts = (each: ShardSchedule): number[] => times.map((time) => shardCountAt(each, time, NOW));
    const changed = withShardCount(schedule, 16, NOW);
    expect(counts(changed)).toEqual(counts(schedule));
    expect(shardCountAt(changed, NOW + 3000, NOW)).toBe(16);
  });

  it("forgets the changes that were replaced over an hour ago", () => {
    expect(withShardCount(schedule, 4, NOW)).toEqual(schedule.slice(1));
  });

  it("brings a change forward if a wrong clock has stamped it", () => {
    const wrong = withShardCount(schedule, 16, NOW + 10 * MINUTE);
    expect(shardCountAt(withShardCount(wrong, 16, NOW), NOW + 3000, NOW)).toBe(16);
  });
});
