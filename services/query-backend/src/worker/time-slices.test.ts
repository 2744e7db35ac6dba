import { yieldToEventLoop } from "@hearth/runtime";
import { expect, it } from "@jest/globals";
import { QUICK_READ_MS, TimeSlices } from "./time-slices.ts";

interface Leaf {
  readonly fairnessKey: string;
  readonly stepCount: number;
  readonly stepMs: number;
  /** How long the leaf waits for the bucket before each step. */
  readonly readMs?: number;
}

/** Runs leaves in a simulated thread, and returns when each of them has ended. */
async function endsOf(leaves: readonly Leaf[]): Promise<number[]> {
  let nowMs = 0;
  const timers = new Map<() => void, number>();
  const sleep = (ms: number): Promise<void> => new Promise((wake) => void timers.set(wake, nowMs + ms));
  const slices = new TimeSlices({
    clock: { monotonicMs: () => nowMs, sleep },
    yieldToEventLoop: () => sleep(0),
  });
  const ends = leaves.map(async ({ fairnessKey, stepCount, stepMs, readMs }) => {
    for (let step = 0; step < stepCount; step++) {
      if (readMs) await sleep(readMs);
      await slices.yieldIfDue(fairnessKey);
      nowMs += stepMs;
    }
    return nowMs;
  });
  while (timers.size > 0) {
    // As in Node, the reads that have finished come before the end of a round.
    const due = [...timers].filter(([, atMs]) => atMs <= nowMs);
    if (due.length === 0) nowMs = Math.min(...timers.values());
    for (const [wake] of due) {
      timers.delete(wake);
      wake();
      await yieldToEventLoop();
    }
  }
  return Promise.all(ends);
}

it("gives two fairness keys equal time, however many leaves each has", async () => {
  const leaves = ["a", "a", "a", "a", "b"].map((fairnessKey) => ({ fairnessKey, stepCount: 50, stepMs: 10 }));
  expect(Math.round((await endsOf(leaves)).at(-1)! / 100)).toBe(10);
});

it("delays nobody while a leaf waits for the bucket", async () => {
  const slow = { fairnessKey: "a", stepCount: 2, stepMs: 1, readMs: 1000 };
  expect(await endsOf([slow, { fairnessKey: "b", stepCount: 1, stepMs: 5, readMs: 1500 }])).toEqual([
    2002, 1505,
  ]);
});

it("serves twelve fairness keys on a slow bucket as fast as one", async () => {
  const endOf = async (tenantCount: number): Promise<number> => {
    const leaves = Array.from({ length: 12 }, (_, i) => ({
      fairnessKey: `${i % tenantCount}`,
      stepCount: 10,
      stepMs: 1,
      readMs: 30,
    }));
    return Math.max(...(await endsOf(leaves)));
  };
  expect(await endOf(12)).toBe(await endOf(1));
});

it("does not put a long step after each quick read of a small query", async () => {
  const small = { fairnessKey: "b", stepCount: 50, stepMs: 0.1, readMs: QUICK_READ_MS / 3 };
  const [, endMs] = await endsOf([{ fairnessKey: "a", stepCount: 100, stepMs: 200 }, small]);
  expect(endMs).toBeLessThan(1000);
});
