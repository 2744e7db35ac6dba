import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { RecentMap } from "./recent-map.ts";

type Step = { readonly key: string } & (
  | { readonly type: "get" }
  | { readonly type: "set"; readonly valueBytes: number }
);

const keys = fc.nat(20).map(String);
const steps = fc.array(
  fc.oneof(
    fc.record({ type: fc.constant("get" as const), key: keys }),
    fc.record({
      type: fc.constant("set" as const),
      key: keys,
      valueBytes: fc.integer({ min: 0, max: 3000 }),
    }),
  ),
  { maxLength: 200 },
);

interface Store {
  get(key: string): number | undefined;
  set(key: string, value: number, valueBytes: number): unknown;
}

/**
 * Runs the steps against `map` and returns the result of each step. A `set` step stores its own
 * index as the value.
 */
function play(map: Store, list: readonly Step[]): (number | undefined)[] {
  return list.map((step, index) => {
    if (step.type === "get") return map.get(step.key);
    map.set(step.key, index, step.valueBytes);
    return undefined;
  });
}

describe("RecentMap", () => {
  it("returns the latest value of a key, or undefined", () => {
    fc.assert(
      fc.property(steps, fc.integer({ min: 1, max: 20_000 }), (list, budget) => {
        const got = play(new RecentMap(budget), list);
        const want = play(new Map<string, number>(), list);
        expect(got.every((value, index) => value === undefined || value === want[index])).toBe(true);
      }),
    );
  });

  it("never exceeds its budget", () => {
    fc.assert(
      fc.property(steps, fc.integer({ min: 1, max: 20_000 }), (list, budget) => {
        const map = new RecentMap<string, number>(budget);
        const sizes = new Map<string, number>();
        for (const step of list) if (step.type === "set") sizes.set(step.key, step.valueBytes);
        play(map, list);
        let held = 0;
        for (const [key, valueBytes] of sizes) if (map.get(key) !== undefined) held += valueBytes;
        expect(held).toBeLessThanOrEqual(budget);
      }),
    );
  });

  it("keeps all entries as long as they fit into half of the budget", () => {
    const map = new RecentMap<string, number>(22_400);
    for (let round = 0; round < 5; round++)
      for (let key = 0; key < 10; key++) map.set(String(key), key * 2, 1000);
    expect(Array.from({ length: 10 }, (_, key) => map.get(String(key)))).toEqual(
      Array.from({ length: 10 }, (_, key) => key * 2),
    );
  });

  it("counts keys, and keeps no entry that would exceed the budget", () => {
    const map = new RecentMap<string, number>(10_000);
    map.set("small", 1, 0);
    map.set("k".repeat(10_000), 2, 0);
    map.set("large", 3, 10_000);
    expect(["small", "k".repeat(10_000), "large"].map((key) => map.get(key))).toEqual([
      1,
      undefined,
      undefined,
    ]);
  });

  it("keeps used entries and drops unused ones", () => {
    const map = new RecentMap<string, number>(1200);
    map.set("used", 1, 1);
    map.set("unused", 2, 1);
    for (let i = 0; i < 20; i++) {
      map.set(`other ${i}`, i, 1);
      expect(map.get("used")).toBe(1);
    }
    expect(map.get("unused")).toBeUndefined();
  });
});

const SPAN_MS = 10;

describe("RecentMap.expire", () => {
  it("keeps entries for one time span, drops them before two, and knows its size", () => {
    const anyStep = fc.record({ key: fc.nat(5).map(String), waitMs: fc.integer({ min: 0, max: 15 }) });
    fc.assert(
      fc.property(fc.array(anyStep), (steps) => {
        const map = new RecentMap<string, number>(Infinity);
        const setMs = new Map<string, number>();
        let nowMs = 0;
        for (const { key, waitMs } of steps) {
          nowMs += waitMs;
          map.expire(nowMs, SPAN_MS);
          const agesMs = Array.from(setMs, ([each, atMs]) => ({ each, ageMs: nowMs - atMs }));
          const [young, old] = [
            agesMs.filter(({ ageMs }) => ageMs <= SPAN_MS),
            agesMs.filter(({ ageMs }) => ageMs >= 2 * SPAN_MS),
          ];
          expect(young.map(({ each }) => map.peek(each))).toEqual(young.map(({ each }) => setMs.get(each)));
          expect(old.map(({ each }) => map.peek(each))).toEqual(old.map(() => undefined));
          expect(map.size).toBe([...setMs.keys()].filter((each) => map.peek(each) !== undefined).length);
          map.set(key, nowMs, 0);
          setMs.set(key, nowMs);
        }
      }),
    );
  });

  it("deletes entries of both generations", () => {
    const map = new RecentMap<string, number>(Infinity);
    map.expire(0, SPAN_MS);
    map.set("old", 1, 0);
    map.expire(SPAN_MS, SPAN_MS);
    map.set("young", 2, 0);
    map.delete("old");
    map.delete("young");
    expect(map.size).toBe(0);
  });
});
