import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { ResourcePool } from "./resource-pool.ts";

const OWNERS = ["a", "b", "c", "d"];
const LIMITS = { capacity: 12, ceiling: 7 };
const steps = fc.array(
  fc.record({
    type: fc.constantFrom("take", "return", "set"),
    owner: fc.constantFrom(...OWNERS),
    amount: fc.nat(8),
  }),
  { size: "medium" },
);

function countOf(units: readonly string[], owner: string | undefined): number {
  return units.filter((other) => other === owner).length;
}

/** Calls `check` after random steps. The model lists the owner of each unit, oldest first. */
function afterAnySteps(check: (pool: ResourcePool, units: readonly string[]) => void): void {
  fc.assert(
    fc.property(steps, (all) => {
      const pool = new ResourcePool(LIMITS);
      const units: string[] = [];
      for (const { type, owner, amount } of all) {
        const before = countOf(units, owner);
        const after = { take: before + amount, return: Math.max(0, before - amount), set: amount }[type];
        if (type === "set") pool.set(owner, after);
        else pool.add(owner, after - before);
        while (countOf(units, owner) < after) units.push(owner);
        while (countOf(units, owner) > after) units.splice(units.lastIndexOf(owner), 1);
      }
      check(pool, units);
    }),
    { numRuns: 300 },
  );
}

describe("a resource pool", () => {
  it("counts what each owner uses, and what all use together", () => {
    afterAnySteps((pool, units) => {
      for (const owner of OWNERS) expect(pool.usedBy(owner)).toBe(countOf(units, owner));
      expect([pool.total, pool.isOverdrawn]).toEqual([units.length, units.length > LIMITS.capacity]);
    });
  });

  it("fits amounts up to exactly the capacity and the ceiling", () => {
    afterAnySteps((pool, units) => {
      const available = Math.min(LIMITS.capacity - units.length, LIMITS.ceiling - countOf(units, "a"));
      expect([pool.fits("a", available), pool.fits("a", available + 1)]).toEqual([true, false]);
    });
  });

  it("divides the capacity equally among the one who asks and those who use it", () => {
    afterAnySteps((pool, units) => {
      for (const owner of OWNERS)
        expect(pool.fairShare(owner) * new Set([...units, owner]).size).toBe(LIMITS.capacity);
    });
  });

  it("knows the oldest and the largest owner", () => {
    afterAnySteps((pool, units) => {
      expect(pool.oldest()).toBe(units[0]);
      expect(countOf(units, pool.largest())).toBe(Math.max(...OWNERS.map((owner) => countOf(units, owner))));
    });
  });

  it("never displaces an owner within its fair share if the largest has to make room", () => {
    afterAnySteps((pool) => {
      fc.pre(pool.isOverdrawn);
      const largest = pool.largest()!;
      expect(pool.usedBy(largest)).toBeGreaterThan(pool.fairShare(largest));
    });
  });

  it("forgets the owners that have returned everything", () => {
    afterAnySteps((pool, units) => {
      for (const owner of units) pool.add(owner, -1);
      expect([pool.total, pool.oldest(), pool.fairShare("e")]).toEqual([0, undefined, LIMITS.capacity]);
    });
  });
});
