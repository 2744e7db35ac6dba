import { describe, expect, it } from "@jest/globals";
import { mapConcurrently } from "./preparation.ts";

describe("mapConcurrently", () => {
  it.each([
    { concurrency: 1, atOnce: 1 },
    { concurrency: 3, atOnce: 3 },
    { concurrency: Infinity, atOnce: 10 },
  ])(
    "processes $atOnce of 10 items at a time with a concurrency of $concurrency, and keeps the order",
    async ({ concurrency, atOnce }) => {
      let running = 0;
      let max = 0;
      const items = Array.from({ length: 10 }, (_, index) => index);
      const results = await mapConcurrently(items, concurrency, async (item) => {
        max = Math.max(max, ++running);
        await Promise.resolve();
        running--;
        return item * 2;
      });
      expect(results).toEqual(items.map((item) => item * 2));
      expect(max).toBe(atOnce);
    },
  );

  it("starts no further items after a failure", async () => {
    const started: number[] = [];
    const run = async (item: number): Promise<void> => {
      started.push(item);
      await Promise.resolve();
      throw new Error(`item ${item}`);
    };
    await expect(mapConcurrently([1, 2, 3, 4], 2, run)).rejects.toThrow("item 1");
    expect(started).toEqual([1, 2]);
  });
});
