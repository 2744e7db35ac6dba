import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { ResourcePool } from "./resource-pool.ts";

const KEYS = ["a", "b", "c", "d"];
const LIMITS = { capacity: 12, maxPerKey: 7 };
const steps = fc.array(
  fc.record({
    type: fc.constantFrom("take", "return", "set"),
    key: fc.constantFrom(...KEYS),
    amount: fc.nat(8),
  }),
  { size: "medium" },
);

function countOf(units: readonly string[], key: string | undefined): number {
  return units.filter((other) => other === key).length;
}

/** Calls `check` after random steps. The model lists the key of each unit, oldest first. */
function afterAnySteps(check: (pool: ResourcePool, units: readonly string[]) => void): void {
  fc.assert(
    fc.property(steps, (all) => {
      const pool = new ResourcePool(LIMITS);
      const units: string[] = [];
      for (const { type, key, amount } of all) {
        const before = countOf(units, key);
        const after = { take: before + amount, return: Math.max(0, before - amount), set: amount }[type];
        if (type === "set") pool.set(key, after);
        else pool.add(key, after - before);
        while (countOf(units, key) < after) units.push(key);
        while (countOf(units, key) > after) units.splice(units.lastIndexOf(key), 1);
      }
      check(pool, units);
    }),
    { numRuns: 300 },
  );
}

describe("a resource pool", () => {
  it("counts what each key uses, and what all use together", () => {
    afterAnySteps((pool, units) => {
      for (const key of KEYS) expect(pool.usedBy(key)).toBe(countOf(units, key));
      expect([pool.total, pool.isOverCapacity]).toEqual([units.length, units.length > LIMITS.capacity]);
    });
  });

  it("fits amounts up to exactly the capacity and the limit per key", () => {
    afterAnySteps((pool, units) => {
      const available = Math.min(LIMITS.capacity - units.length, LIMITS.maxPerKey - countOf(units, "a"));
      expect([pool.fits("a", available), pool.fits("a", available + 1)]).toEqual([true, false]);
    });
  });

  it("divides the capacity equally among the one who asks and those who use it", () => {
    afterAnySteps((pool, units) => {
      for (const key of KEYS)
        expect(pool.fairShare(key) * new Set([...units, key]).size).toBe(LIMITS.capacity);
    });
  });

  it("knows the oldest and the largest key", () => {
    afterAnySteps((pool, units) => {
      expect(pool.oldest()).toBe(units[0]);
      expect(countOf(units, pool.largest())).toBe(Math.max(...KEYS.map((key) => countOf(units, key))));
    });
  });

  it("never displaces a key within its fair share if the largest has to make room", () => {
    afterAnySteps((pool) => {
      fc.pre(pool.isOverCapacity);
      const largest = pool.largest()!;
      expect(pool.usedBy(largest)).toBeGreaterThan(pool.fairShare(largest));
    });
  });

  it("forgets the keys that have returned everything", () => {
    afterAnySteps((pool, units) => {
      for (const key of units) pool.add(key, -1);
      expect([pool.total, pool.oldest(), pool.fairShare("e")]).toEqual([0, undefined, LIMITS.capacity]);
    });
  });
});
