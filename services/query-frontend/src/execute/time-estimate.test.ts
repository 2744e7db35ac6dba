import { describe, expect, it } from "@jest/globals";

import { type FinishedLeaf, hopelessEndMs, spreadOrder, suggestedRangeMs } from "./time-estimate.ts";

const LIMIT_MS = 30_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

interface Read {
  /** The run time of each leaf, in the order of the plan. */
  readonly seconds: readonly number[];
  /** How many leaves run at once. */
  readonly lanes?: number;
  /** How long the read waits behind other queries. */
  readonly waitSeconds?: number;
}

function times(count: number, seconds: number): number[] {
  return Array.from({ length: count }, () => seconds);
}

/** Plays a read. Returns when it is stopped, if that happens before the limit, and its true end. */
function play({ seconds, lanes = 1, waitSeconds = 0 }: Read) {
  const freeMs = times(lanes, 1000 * waitSeconds);
  const leaves = spreadOrder(seconds.length).map((leaf): FinishedLeaf => {
    const lane = freeMs.indexOf(Math.min(...freeMs));
    const runMs = 1000 * seconds[leaf]!;
    return { endMs: (freeMs[lane]! += runMs), runMs };
  });
  leaves.sort((a, b) => a.endMs - b.endMs);
  const last = leaves.find(
    ({ endMs }, index) =>
      endMs < LIMIT_MS &&
      hopelessEndMs({ leafCount: leaves.length, finished: leaves.slice(0, index + 1) }, LIMIT_MS),
  );
  return { stopSeconds: last && last.endMs / 1000, endsInTime: leaves.at(-1)!.endMs <= LIMIT_MS };
}

describe("hopelessEndMs", () => {
  it.each<Read & { name: string }>([
    { name: "just fits", seconds: times(29, 1) },
    { name: "starts on a cold thread", seconds: [8, ...times(31, 0.5)] },
    { name: "starts on four cold threads", seconds: [8, 8, ...times(30, 2)], lanes: 4 },
    { name: "waits behind other queries", seconds: times(32, 0.25), waitSeconds: 20 },
    { name: "runs all leaves at once", seconds: times(32, 25), lanes: 32 },
    { name: "runs uneven leaves at once", seconds: [4, 5, 6, 7, ...times(28, 28)], lanes: 32 },
    { name: "ends its leaves in waves", seconds: times(256, 3.5), lanes: 32 },
    { name: "has few long leaves", seconds: times(3, 9.5) },
    { name: "has a pod only in its oldest leaves", seconds: [...times(12, 2), ...times(244, 0.01)] },
    { name: "finds its newer half in the cache", seconds: [...times(14, 2), ...times(14, 0.01)] },
    { name: "has summaries except at its edges", seconds: [10, ...times(30, 0.05), 10] },
  ])("lets a read finish that $name", (read) => {
    expect(play(read)).toEqual({ stopSeconds: undefined, endsInTime: true });
  });

  it.each<Read & { name: string; stopSeconds: number | undefined }>([
    { name: "many short leaves, after the warm-up", seconds: times(256, 0.5), stopSeconds: 3 },
    { name: "long leaves, after the second", seconds: times(32, 6), stopSeconds: 12 },
    { name: "four threads, in their second wave", seconds: times(256, 2), lanes: 4, stopSeconds: 4 },
    { name: "a cached first leaf, one leaf later", seconds: [0.5, ...times(31, 5)], stopSeconds: 10.5 },
    { name: "a read that is a little too slow, late", seconds: times(40, 1), stopSeconds: 23 },
    { name: "leaves that all run at once, never", seconds: times(32, 40), lanes: 32, stopSeconds: undefined },
    {
      name: "leaves without run times, never",
      seconds: times(32, 0),
      waitSeconds: 31,
      stopSeconds: undefined,
    },
  ])("stops $name", ({ stopSeconds, ...read }) => {
    expect(play(read)).toEqual({ stopSeconds, endsInTime: false });
  });

  it("expects the waiting leaves to take as long as the finished ones", () => {
    const finished = [4000, 6000, 8000].map((endMs) => ({ endMs, runMs: 2000 }));
    expect(hopelessEndMs({ leafCount: 104, finished }, LIMIT_MS)).toBe(208_000);
  });
});

describe("suggestedRangeMs", () => {
  const range = { startMs: 0, endMs: 30 * DAY_MS - 1 };
  /** A plan with a block for each of the days in `[first, end)`. */
  const days = (first: number, end: number, bytesOf = (_day: number) => 100) => ({
    range,
    blocks: Array.from({ length: end - first }, (_, index) => first + index).map((day) => ({
      minTimeMs: day * DAY_MS,
      maxTimeMs: (day + 1) * DAY_MS - 1,
      readBytes: bytesOf(day),
    })),
  });
  const halfDone = { plans: [days(0, 30)], leafCount: 30, finishedCount: 15, elapsedMs: LIMIT_MS };

  it.each([
    { name: "needs a quarter of the limit", want: 3 * DAY_MS },
    { name: "is longer if the same leaves were faster", elapsedMs: 10_000, want: 7 * DAY_MS },
    { name: "may be a part of a block", finishedCount: 1, leafCount: 40, want: 3 * HOUR_MS },
    { name: "ignores the time without profiles", plans: [days(28, 30)], want: 3 * HOUR_MS },
    { name: "follows the bytes", plans: [days(0, 30, (day) => (day < 29 ? 1 : 100))], want: 3 * HOUR_MS },
    { name: "covers both sides", plans: [days(0, 30), days(29, 30, () => 3000)], want: 3 * HOUR_MS },
    {
      name: "is an eighth of a leaf if none has finished",
      finishedCount: 0,
      leafCount: 20,
      want: 3 * HOUR_MS,
    },
    { name: "is unknown if the only leaf has not finished", finishedCount: 0, leafCount: 1, want: undefined },
    {
      name: "is unknown before a read has begun",
      plans: [],
      leafCount: 0,
      finishedCount: 0,
      want: undefined,
    },
    { name: "never has no profiles", plans: [days(0, 10)], want: undefined },
    { name: "never leaves one side empty", plans: [days(0, 15), days(15, 30)], want: undefined },
  ])("$name", ({ want, ...query }) => {
    expect(suggestedRangeMs({ ...halfDone, ...query }, LIMIT_MS)).toBe(want);
  });
});

describe("spreadOrder", () => {
  it.each([0, 1, 2, 23, 256])("has each of %d leaves once", (count) => {
    expect(spreadOrder(count).sort((a, b) => a - b)).toEqual([...times(count, 0).keys()]);
  });

  it.each([16, 23, 32, 100, 256])("begins with leaves from every third of %d", (count) => {
    const thirds = spreadOrder(count).map((leaf) => Math.floor((3 * leaf) / count));
    expect(new Set(thirds.slice(0, 6)).size).toBe(3);
  });
});
