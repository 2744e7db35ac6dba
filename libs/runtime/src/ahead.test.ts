import { describe, expect, it } from "@jest/globals";
import { mapAhead } from "./ahead.ts";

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
