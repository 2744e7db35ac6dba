import { describe, expect, it } from "@jest/globals";
import { deadline } from "./deadline.ts";
import { StallMeter } from "./stall-meter.ts";

interface Machine {
  /** Whether the process may run in the given millisecond. */
  readonly canRun?: (nowMs: number) => boolean;
  /** The share of its time that a worker thread spends waiting for a processor. */
  readonly workerWaitShare?: number;
}

/** Simulates a process whose operation never ends, and returns when the operation is given up. */
async function givesUpAtMs(limitMs: number, { canRun = () => true, workerWaitShare = 0 }: Machine) {
  let nowMs = 0;
  let timers: { dueMs: number; callback: () => void }[] = [];
  const after = (ms: number, callback: () => void): void => void timers.push({ dueMs: nowMs + ms, callback });
  const stalls = new StallMeter({
    monotonicMs: () => nowMs,
    after,
    threadWaitsMs: () => new Map([["worker", nowMs * workerWaitShare]]),
  });
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => after(ms, resolve));
  using limit = deadline(limitMs, { sleep, stalls });
  let abortedAtMs = Infinity;
  limit.signal.addEventListener("abort", () => (abortedAtMs = nowMs));
  // This loop ends only if the meter stops its timer once nothing is pending.
  for (; timers.length > 0; nowMs++) {
    const due = canRun(nowMs) ? timers.filter(({ dueMs }) => dueMs <= nowMs) : [];
    timers = timers.filter((timer) => !due.includes(timer));
    for (const { callback } of due) await Promise.resolve(callback());
  }
  return abortedAtMs;
}

describe("a time limit of 2 s", () => {
  it.each<{ name: string; fromMs: number; toMs: number } & Machine>([
    { name: "is exact on an idle machine", fromMs: 2000, toMs: 2000 },
    {
      name: "outlasts one long pause",
      canRun: (ms) => ms < 100 || ms > 60_000,
      fromMs: 61_800,
      toMs: 62_000,
    },
    { name: "grows under a CPU limit of a tenth", canRun: (ms) => ms % 100 < 10, fromMs: 8000, toMs: 20_000 },
    {
      name: "grows if a CPU limit sets in after a calm period",
      canRun: (ms) => ms < 1500 || ms % 100 < 10,
      fromMs: 3000,
      toMs: 6500,
    },
    {
      name: "grows with long, repeated pauses",
      canRun: (ms) => ms % 2500 < 250,
      fromMs: 15_000,
      toMs: 21_000,
    },
    { name: "grows if only a worker thread is starved", workerWaitShare: 0.9, fromMs: 12_000, toMs: 20_000 },
    { name: "ends even if a thread never runs", workerWaitShare: 1, fromMs: 2000, toMs: 40_100 },
    {
      name: "counts a stall once if both signs show it",
      canRun: (ms) => ms % 1000 < 500,
      workerWaitShare: 0.1,
      fromMs: 3400,
      toMs: 4500,
    },
  ])("$name", async ({ fromMs, toMs, ...machine }) => {
    const atMs = await givesUpAtMs(2000, machine);
    expect(atMs).toBeGreaterThanOrEqual(fromMs);
    expect(atMs).toBeLessThanOrEqual(toMs);
  });
});

it("looks rarely while it finds no stall", () => {
  let nowMs = 0;
  let next = { dueMs: 0, callback: (): void => undefined };
  const counts = { ticks: 0, inspections: 0 };
  const stalls = new StallMeter({
    monotonicMs: () => nowMs,
    after: (ms, callback) => (next = { dueMs: nowMs + ms, callback }),
    threadWaitsMs: () => new Map([["worker", counts.inspections++]]),
  });
  using _watch = stalls.watch();
  for (; nowMs < 60_000; counts.ticks++) {
    nowMs = next.dueMs;
    next.callback();
  }
  expect(counts.ticks).toBeLessThan(60 * 10);
  expect(counts.inspections).toBeLessThan(65);
});
