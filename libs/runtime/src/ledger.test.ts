import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { Ledger } from "./ledger.ts";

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
function afterAnySteps(check: (ledger: Ledger, units: readonly string[]) => void): void {
  fc.assert(
    fc.property(steps, (all) => {
      const ledger = new Ledger(LIMITS);
      const units: string[] = [];
      for (const { type, owner, amount } of all) {
        const before = countOf(units, owner);
        const after = { take: before + amount, return: Math.max(0, before - amount), set: amount }[type];
        if (type === "set") ledger.set(owner, after);
        else ledger.add(owner, after - before);
        while (countOf(units, owner) < after) units.push(owner);
        while (countOf(units, owner) > after) units.splice(units.lastIndexOf(owner), 1);
      }
      check(ledger, units);
    }),
    { numRuns: 300 },
  );
}

describe("a ledger", () => {
  it("counts what each owner uses, and what all use together", () => {
    afterAnySteps((ledger, units) => {
      for (const owner of OWNERS) expect(ledger.usedBy(owner)).toBe(countOf(units, owner));
      expect([ledger.total, ledger.isOverdrawn]).toEqual([units.length, units.length > LIMITS.capacity]);
    });
  });

  it("has room up to exactly the capacity and the ceiling", () => {
    afterAnySteps((ledger, units) => {
      const room = Math.min(LIMITS.capacity - units.length, LIMITS.ceiling - countOf(units, "a"));
      expect([ledger.fits("a", room), ledger.fits("a", room + 1)]).toEqual([true, false]);
    });
  });

  it("divides the capacity equally among the one who asks and those who use it", () => {
    afterAnySteps((ledger, units) => {
      for (const owner of OWNERS)
        expect(ledger.fairShare(owner) * new Set([...units, owner]).size).toBe(LIMITS.capacity);
    });
  });

  it("knows the oldest and the largest owner", () => {
    afterAnySteps((ledger, units) => {
      expect(ledger.oldest()).toBe(units[0]);
      expect(countOf(units, ledger.largest())).toBe(
        Math.max(...OWNERS.map((owner) => countOf(units, owner))),
      );
    });
  });

  it("never displaces an owner within its fair share if the largest has to make room", () => {
    afterAnySteps((ledger) => {
      fc.pre(ledger.isOverdrawn);
      const largest = ledger.largest()!;
      expect(ledger.usedBy(largest)).toBeGreaterThan(ledger.fairShare(largest));
    });
  });

  it("forgets the owners that have returned everything", () => {
    afterAnySteps((ledger, units) => {
      for (const owner of units) ledger.add(owner, -1);
      expect([ledger.total, ledger.oldest(), ledger.fairShare("e")]).toEqual([0, undefined, LIMITS.capacity]);
    });
  });
});
