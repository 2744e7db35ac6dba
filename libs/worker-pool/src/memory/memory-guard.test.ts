import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import type { ThreadWork } from "../running-threads.ts";
import { type GuardedThread, MemoryGuard } from "./memory-guard.ts";

const MIB = 2 ** 20;

/** Returns large work that has begun in a thread of 30 MiB. */
function working(overrides: Partial<ThreadWork> = {}) {
  const sizes = { inputBytes: MIB, stepBytes: 0, inheritedBytes: 30 * MIB, earlierGrowthBytes: 0 };
  return { steps: 1, ...sizes, patience: 1, isAbandoned: false, ...overrides };
}

/** A process with a memory limit. A thread without a size never answers. */
function guarded(
  usedMib: number,
  threadsMib: readonly (number | undefined)[],
  { work, limitMib = 1000 }: { work?: ThreadWork; limitMib?: number } = {},
) {
  const clock = new ManualClock();
  const events: string[] = [];
  const threads = threadsMib.map((mib, index): GuardedThread => ({
    work,
    sizeBytes: async () => (mib === undefined ? new Promise<number>(() => {}) : mib * MIB),
    end: async (_, options) => void events.push(`end ${index}${options?.blamesOwner ? ", blamed" : ""}`),
  }));
  const memory = {
    usedBytes: () => usedMib * MIB,
    tidy: () => {},
    shed: () => void events.push("shed"),
  };
  const guard = new MemoryGuard(limitMib * MIB, {
    clock,
    memory,
    threads: { all: threads },
    onAction: () => {},
  });
  const checkAndWait = (ms: number): Promise<unknown> => Promise.all([guard.check(), clock.advance(ms)]);
  return { guard, threads, events, checkAndWait };
}

it.each([
  { usedMib: 740, threadsMib: [500], isShort: false, events: [] },
  { usedMib: 760, threadsMib: [500], isShort: false, events: ["shed"] },
  { usedMib: 860, threadsMib: [500], isShort: true, events: ["shed"] },
  { usedMib: 920, threadsMib: [100, 500, undefined], isShort: true, events: ["end 1, blamed", "shed"] },
  { usedMib: 920, threadsMib: [20, undefined], isShort: true, events: ["shed"] },
  { usedMib: 960, threadsMib: [20, undefined], isShort: true, events: ["end 1", "shed"] },
  { usedMib: 960, threadsMib: [20], isShort: true, events: ["end 0", "shed"] },
  { usedMib: 920, threadsMib: [20], isShort: true, events: ["shed"] },
])("at $usedMib MiB with threads of $threadsMib: $events", async ({ usedMib, threadsMib, ...want }) => {
  const { guard, events, checkAndWait } = guarded(usedMib, threadsMib, { work: working() });
  await checkAndWait(100);
  expect({ isShort: guard.isShort, events }).toEqual(want);
});

it.each([
  { usedMib: 800, count: 2 },
  { usedMib: 860, count: 60 },
])("sheds $count times in two minutes at $usedMib MiB", async ({ usedMib, count }) => {
  const { events, checkAndWait } = guarded(usedMib, []);
  for (let second = 0; second < 120; second++) await checkAndWait(1_000);
  expect(events).toHaveLength(count);
});

it.each([
  { rule: "large work at once", usedMib: 920, inputBytes: MIB, stepsPerCheck: 1, endedAt: 1 },
  {
    rule: "small work once it has had a check's time",
    usedMib: 920,
    inputBytes: 0,
    stepsPerCheck: 0,
    endedAt: 2,
  },
  { rule: "no small work that advances", usedMib: 920, inputBytes: 0, stepsPerCheck: 1, endedAt: undefined },
  { rule: "any work when the end is near", usedMib: 970, inputBytes: 0, stepsPerCheck: 1, endedAt: 1 },
])("ends $rule", async ({ usedMib, inputBytes, stepsPerCheck, endedAt }) => {
  const work = working({ inputBytes });
  const { events, checkAndWait } = guarded(usedMib, [500], { work });
  const isEnded: boolean[] = [];
  for (let check = 0; check < 3; check++, work.steps += stepsPerCheck) {
    await checkAndWait(100);
    isEnded.push(events.includes("end 0, blamed"));
  }
  expect(isEnded.indexOf(true) + 1 || undefined).toBe(endedAt);
});

it("goes on watching while a thread takes long to exit", async () => {
  const { threads, events, checkAndWait } = guarded(920, [500]);
  threads[0] = { ...threads[0]!, end: () => new Promise(() => {}) };
  await checkAndWait(200);
  expect(events).toEqual(["shed"]);
});

it.each([
  { busyMib: 30, want: "end 1" },
  { busyMib: 60, want: "end 0" },
])("of a busy thread of $busyMib MiB and a smaller idle one, chooses: $want", async ({ busyMib, want }) => {
  const { threads, events, checkAndWait } = guarded(960, [busyMib, 20]);
  threads[0] = { ...threads[0]!, work: working({ inputBytes: 0 }) };
  await checkAndWait(100);
  expect(events[0]).toBe(want);
});

it.each([
  { rule: "ends and blames a thread that is lost in a large step", stepMib: 64, want: ["end 0, blamed"] },
  { rule: "spares a silent thread whose step is small", stepMib: 1, want: ["end 1"] },
])("$rule", async ({ stepMib, want }) => {
  const work = working({ inputBytes: 200 * MIB, stepBytes: stepMib * MIB });
  const { threads, events, checkAndWait } = guarded(920, [20, 40]);
  await checkAndWait(100);
  threads[1] = { ...threads[1]!, sizeBytes: async () => 50 * MIB };
  Object.assign(threads[0]!, { work, sizeBytes: () => new Promise(() => {}) });
  await checkAndWait(100);
  expect(events.filter((event) => event !== "shed")).toEqual(want);
});

it.each([
  { rule: "blames no work for an idle thread", work: undefined, want: "end 0" },
  {
    rule: "blames no work for what it has inherited",
    work: working({ inheritedBytes: 180 * MIB }),
    want: "end 0",
  },
  {
    rule: "blames work for what its owner has added in several turns",
    work: working({ inheritedBytes: 180 * MIB, earlierGrowthBytes: 20 * MIB }),
    want: "end 0, blamed",
  },
  {
    rule: "blames work for what it has added",
    work: working({ inheritedBytes: 160 * MIB }),
    want: "end 0, blamed",
  },
])("$rule", async ({ work, want }) => {
  const { events, checkAndWait } = guarded(920, [200], work && { work });
  await checkAndWait(100);
  expect(events[0]).toBe(want);
});

it.each([
  {
    rule: "trusts a silent thread's report about its current work",
    inheritedMib: 30,
    want: ["end 0, blamed"],
  },
  { rule: "ignores a silent thread's report about earlier work", inheritedMib: 35, want: [] },
])("$rule", async ({ inheritedMib, want }) => {
  // Small work is spared at the first check.
  const { threads, events, checkAndWait } = guarded(920, [200], { work: working({ inputBytes: 0 }) });
  await checkAndWait(100);
  const work = working({ inheritedBytes: inheritedMib * MIB });
  Object.assign(threads[0]!, { work, sizeBytes: () => new Promise(() => {}) });
  await checkAndWait(100);
  expect(events.filter((event) => event !== "shed")).toEqual(want);
});

it.each([
  { usedMib: 920, limitMib: 1000, want: ["end 2, blamed"] },
  { usedMib: 960, limitMib: 1000, want: ["end 2, blamed", "end 0"] },
  { usedMib: 3840, limitMib: 4000, want: ["end 2, blamed"] },
])(
  "of two large threads and a small one at $usedMib of $limitMib MiB, chooses: $want",
  async ({ usedMib, limitMib, want }) => {
    const { events, checkAndWait } = guarded(usedMib, [60, 20, 90], { limitMib, work: working() });
    await checkAndWait(100);
    expect(events).toEqual([...want, "shed"]);
  },
);
