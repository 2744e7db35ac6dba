import { GCProfiler } from "node:v8";
import { MemoryLimitError } from "@hearth/errors";
import { afterAll, expect, it } from "@jest/globals";

import { noteGarbage } from "./process-memory.ts";
import {
  askForMemory,
  collectBefore,
  MemoryMeter,
  measureOwnMemory,
  shareMemoryLimit,
} from "./thread-memory.ts";

const MIB = 2 ** 20;

afterAll(() => void shareMemoryLimit(Infinity));

it("measures a peak from the lowest reading before it, without the cache", () => {
  const meter = new MemoryMeter();
  const read = (mib: number): void =>
    meter.add({ total_physical_size: 0, used_heap_size: mib * MIB, external_memory: 0 });
  read(30);
  meter.restart();
  for (const mib of [20, 70, 45]) read(mib);
  meter.set("cache", 100 * MIB);
  read(145);
  expect([meter.get("peak") / MIB, meter.growthBytes / MIB]).toEqual([50, 25]);
});

it.each([
  { rule: "a late measurement counts", meanwhile: 45, peak: 10 },
  { rule: "a late measurement is ignored after a garbage collection", meanwhile: 20, peak: 0 },
])("$rule", ({ meanwhile, peak }) => {
  const heapOf = (mib: number) => ({ total_physical_size: 0, used_heap_size: mib * MIB, external_memory: 0 });
  const meter = new MemoryMeter();
  meter.add(heapOf(40));
  meter.restart();

  const addMeasurement = meter.expectMeasurement();
  meter.add(heapOf(meanwhile));
  addMeasurement(heapOf(50));

  expect(meter.get("peak") / MIB).toBe(peak);
});

it.each([
  { rule: "work within its reservation goes on", reserved: 100_000, used: 890, next: 0, stops: false },
  { rule: "work beyond it gets what is free", reserved: 0, used: 810, next: 0, stops: false },
  { rule: "work beyond it stops if nothing is", reserved: 0, used: 890, next: 0, stops: true },
  {
    rule: "it leaves others what they have reserved",
    reserved: 0,
    used: 810,
    promised: 20,
    next: 0,
    stops: true,
  },
  { rule: "a decompression needs free memory", reserved: 100_000, used: 770, next: 90, stops: true },
])("$rule", ({ reserved, used, promised = 0, next, stops }) => {
  shareMemoryLimit(1000 * MIB)(promised * MIB);
  // The meter was never restarted, so the whole heap of the test counts as growth.
  measureOwnMemory().set("reserved", reserved * MIB);
  let error: unknown;
  try {
    askForMemory(next * MIB, { usedBytes: () => used * MIB });
  } catch (thrown) {
    error = thrown;
  }
  expect(error instanceof MemoryLimitError).toBe(stops);
});

it("forces no further collection before the thread has grown again", () => {
  shareMemoryLimit(1000 * MIB);
  const ask = (): void => askForMemory(90 * MIB, { usedBytes: () => 890 * MIB });
  noteGarbage(1000 * MIB);

  const forced = [1, 2, 3].map(() => forcesCollection(() => expect(ask).toThrow(MemoryLimitError)));

  expect(forced).toEqual([true, false, false]);
});

it.each([
  { rule: "garbage goes before a step that would make memory short", used: 750, next: 40, collects: true },
  { rule: "garbage stays while there is headroom", used: 730, next: 40, collects: false },
  { rule: "a small step is not worth a collection", used: 800, next: 4, collects: false },
])("$rule", ({ used, next, collects }) => {
  shareMemoryLimit(1000 * MIB);
  noteGarbage(1000 * MIB);

  expect(forcesCollection(() => collectBefore(next * MIB, { usedBytes: () => used * MIB }))).toBe(collects);
});

function forcesCollection(work: () => void): boolean {
  const profiler = new GCProfiler();
  profiler.start();
  work();
  const rounds = profiler.stop().statistics.filter(({ gcType }) => gcType === "MarkSweepCompact");
  // V8 may happen to finish one collection of its own. A forced one takes at least two rounds.
  return rounds.length >= 2;
}
