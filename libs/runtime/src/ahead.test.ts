import { describe, expect, it } from "@jest/globals";
import { mapAhead, mapUnordered } from "./ahead.ts";

async function* numbers(count: number, seen: number[] = []): AsyncGenerator<number, void, undefined> {
  for (let number = 0; number < count; number++) {
    seen.push(number);
    yield number;
  }
}

async function all<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) items.push(item);
  return items;
}

/** Waits until all promise callbacks have run. */
function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

describe("mapAhead", () => {
  it("keeps the order of the source, whichever item finishes first", async () => {
    const turnsOf = async (number: number): Promise<number> => {
      for (let turn = 0; turn < (number * 7) % 11; turn++) await Promise.resolve();
      return number;
    };
    expect(await all(mapAhead(numbers(100), 16, turnsOf))).toEqual(await all(numbers(100)));
  });

  it("processes at most the given number of items at a time", async () => {
    let runningCount = 0;
    let maxRunningCount = 0;
    const work = async (): Promise<void> => {
      maxRunningCount = Math.max(maxRunningCount, ++runningCount);
      await settled();
      runningCount--;
    };
    await all(mapAhead(numbers(30), 4, work));
    expect(maxRunningCount).toBe(4);
  });

  it("throws a failure after earlier results, and waits for pending work", async () => {
    const done: number[] = [];
    const work = async (number: number): Promise<number> => {
      if (number === 1) throw new Error("one failed");
      await settled();
      done.push(number);
      return number;
    };
    await expect(all(mapAhead(numbers(4), 4, work))).rejects.toThrow("one failed");
    expect(done).toEqual([0, 2, 3]);
  });
});

describe("mapUnordered", () => {
  it("goes on with its other slots while one item hangs", async () => {
    const slow = Promise.withResolvers<number>();
    const seen: number[] = [];
    let [running, most] = [0, 0];
    const work = async (number: number): Promise<number> => {
      most = Math.max(most, ++running);
      await (number === 0 ? slow.promise : settled());
      running--;
      return number;
    };
    for await (const number of mapUnordered([0, 1, 2, 3, 4, 5], 3, work))
      if (seen.push(number) === 5) slow.resolve(0);
    expect({ seen, most }).toEqual({ seen: [1, 2, 3, 4, 5, 0], most: 3 });
  });

  it("starts nothing after a failure, and throws it when the other items have ended", async () => {
    const ended: number[] = [];
    const work = async (number: number): Promise<void> => {
      if (number === 1) throw new Error("failed");
      await settled();
      ended.push(number);
    };
    await expect(all(mapUnordered([0, 1, 2, 3], 2, work))).rejects.toThrow("failed");
    expect(ended).toEqual([0]);
  });
});
