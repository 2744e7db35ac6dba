import { describe, expect, it } from "@jest/globals";

import { RunningQueries } from "./running-queries.ts";

describe("RunningQueries", () => {
  it("rejects queries of a tenant above the limit, and accepts those of others", async () => {
    const running = new RunningQueries(2);
    const { promise, resolve } = Promise.withResolvers<string>();
    const waiting = [["a"], ["a", "b"]].map((tenants) => running.run({ tenants }, () => promise));
    await expect(running.run({ tenants: ["a"] }, async () => "no")).rejects.toThrow("limit=2");
    await expect(running.run({ tenants: ["b"] }, async () => "other")).resolves.toBe("other");
    resolve("done");
    await expect(Promise.all(waiting)).resolves.toEqual(["done", "done"]);
    await expect(running.run({ tenants: ["a"] }, async () => "again")).resolves.toBe("again");
  });

  it("no longer counts a query that has failed", async () => {
    const running = new RunningQueries(1);
    const failing = () => running.run({ tenants: ["a"] }, () => Promise.reject(new Error("broken")));
    await expect(failing()).rejects.toThrow("broken");
    await expect(failing()).rejects.toThrow("broken");
  });
});
