import { describe, expect, it } from "@jest/globals";

import { ByteCache } from "./byte-cache.ts";

describe("ByteCache", () => {
  it("counts keys, and keeps no entry that takes more than half of the budget", () => {
    const cache = new ByteCache<number>(10_000);
    const keys = ["small", "k".repeat(3000), "large"];
    for (const key of keys) cache.set(key, 1, key === "large" ? Infinity : 0.5);
    expect(keys.filter((key) => cache.get(key))).toEqual(["small"]);
  });

  it("counts the new size of a value that has grown in place", () => {
    const cache = new ByteCache<number[]>(10_000);
    const list: number[] = [];
    cache.set("first", [], 4000);
    cache.set("second", [], 4000);
    cache.set("list", list, 0);
    cache.set("list", list, 4000);
    expect(["first", "second", "list"].filter((key) => cache.peek(key))).toEqual(["second", "list"]);
  });

  it.each([
    { budgetBytes: 0, size: 0 },
    { budgetBytes: 1000.5, size: 1 },
    { budgetBytes: Infinity, size: 1 },
  ])("accepts a budget of $budgetBytes", ({ budgetBytes, size }) => {
    const cache = new ByteCache<number>(budgetBytes);
    cache.set("key", 1, 0);
    expect(cache.size).toBe(size);
  });

  it("drops the entries that were not used in a span of time, and a peek is no use", () => {
    const cache = new ByteCache<number>(Infinity);
    const keys = ["read", "written", "peeked", "idle"];
    cache.expire(0, 10);
    for (const key of keys) cache.set(key, 1, 0);
    cache.expire(10, 10);
    expect(cache.size).toBe(4);
    cache.get("read");
    cache.set("written", 2, 0);
    cache.peek("peeked");
    cache.expire(11, 10);
    expect(keys.filter((key) => cache.peek(key))).toEqual(["read", "written"]);
    cache.expire(21, 10);
    expect(cache.size).toBe(0);
  });
});
