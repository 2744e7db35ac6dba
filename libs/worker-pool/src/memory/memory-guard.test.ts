import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import { type GuardedThread, MemoryGuard } from "./memory-guard.ts";

const MIB = 2 ** 20;

/** A process with a limit of 1,000 MiB. A thread without a size never answers. */
function guarded(usedMib: number, threadsMib: readonly (number | undefined)[]) {
  const clock = new ManualClock();
  const events: string[] = [];
  const threads = threadsMib.map((mib, index): GuardedThread => ({
    sizeBytes: async () => (mib === undefined ? new Promise<number>(() => {}) : mib * MIB),
    end: async () => void events.push(`end ${index}`),
  }));
  const memory = {
    usedBytes: () => usedMib * MIB,
    tidy: () => {},
    shed: () => void events.push("shed"),
  };
  const guard = new MemoryGuard(1000 * MIB, { clock, memory, threads: { all: threads }, onAction: () => {} });
  const checkAndWait = (ms: number): Promise<unknown> => Promise.all([guard.check(), clock.advance(ms)]);
  return { guard, events, checkAndWait };
}

it.each([
  { usedMib: 740, threadsMib: [500], isShort: false, events: [] },
  { usedMib: 760, threadsMib: [500], isShort: false, events: ["shed"] },
  { usedMib: 860, threadsMib: [500], isShort: true, events: ["shed"] },
  { usedMib: 930, threadsMib: [100, 500, undefined], isShort: true, events: ["end 1", "shed"] },
  { usedMib: 930, threadsMib: [20, undefined], isShort: true, events: ["end 1", "shed"] },
  { usedMib: 930, threadsMib: [20], isShort: true, events: ["shed"] },
])("at $usedMib MiB with threads of $threadsMib: $events", async ({ usedMib, threadsMib, ...want }) => {
  const { guard, events, checkAndWait } = guarded(usedMib, threadsMib);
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
