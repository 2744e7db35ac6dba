import { describe, expect, it } from "@jest/globals";

import { isInSubset, planSubset } from "./profile-subset.ts";

const START_MS = 1_700_000_100_000;
const [INTERVAL_MS, BUCKET_MS, HOUR_MS] = [10_000, 300_000, 3_600_000];

interface Fleet {
  readonly instances: number;
  readonly valuesPerProfile: number;
  /** Whether all instances send at the same moments. */
  readonly isAligned?: boolean;
}

/** Samples an hour, and returns the time and instance of each chosen profile. */
function chosenOf({ instances, valuesPerProfile, isAligned }: Fleet): { timeMs: number; instance: number }[] {
  const profileCount = (instances * HOUR_MS) / INTERVAL_MS;
  const size = { profileCount, valueCount: profileCount * valuesPerProfile, intervalMs: INTERVAL_MS };
  const sample = planSubset(size, BUCKET_MS)!;
  const all = Array.from({ length: profileCount }, (_, i) => ({
    timeMs: START_MS + INTERVAL_MS * (isAligned ? Math.floor(i / instances) : i / instances),
    instance: i % instances,
  }));
  return all.filter(({ timeMs }, i) =>
    isInSubset(sample, timeMs, new Uint8Array(Uint32Array.of(i, 0, 0, 0).buffer), 0),
  );
}

describe("a sample of profiles", () => {
  it.each([
    { name: "few values", valueCount: 500_000, profileCount: 50_000 },
    { name: "few profiles", valueCount: 1e9, profileCount: 200 },
    { name: "nothing", valueCount: 0, profileCount: 0 },
  ])("is not taken of $name", (size) => {
    expect(planSubset({ ...size, intervalMs: INTERVAL_MS }, BUCKET_MS)).toBeUndefined();
  });

  it.each<Fleet>([
    { instances: 4, valuesPerProfile: 700 },
    { instances: 20, valuesPerProfile: 700 },
    { instances: 200, valuesPerProfile: 700 },
    { instances: 200, valuesPerProfile: 700, isAligned: true },
  ])("has about 300,000 values from all time buckets and instance groups, of %o", (fleet) => {
    const chosen = chosenOf(fleet);
    expect(Math.abs((chosen.length * fleet.valuesPerProfile) / 300_000 - 1)).toBeLessThan(0.15);
    const smallest = (groups: Map<number, unknown[]>): number =>
      Math.min(...Array.from(groups.values(), ({ length }) => (length * groups.size) / chosen.length));
    const buckets = Map.groupBy(chosen, ({ timeMs }) => Math.floor(timeMs / BUCKET_MS));
    const instanceGroups = Map.groupBy(chosen, ({ instance }) => instance % 4);
    expect([buckets.size, instanceGroups.size]).toEqual([12, 4]);
    expect(Math.min(smallest(buckets), smallest(instanceGroups))).toBeGreaterThan(0.5);
  });

  it("lies in a small part of the time, so that most pages need not be read", () => {
    const chosen = chosenOf({ instances: 200, valuesPerProfile: 700 });
    const seconds = new Set(chosen.map(({ timeMs }) => Math.floor(timeMs / INTERVAL_MS)));
    expect((seconds.size * INTERVAL_MS) / HOUR_MS).toBeLessThan(0.3);
  });

  it("has enough profiles to show their scatter, however large they are", () => {
    expect(chosenOf({ instances: 4, valuesPerProfile: 100_000 }).length).toBeGreaterThan(100);
  });
});
