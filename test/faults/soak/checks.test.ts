import { slotTable } from "@hearth/placement";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { Day } from "./day.ts";
import { planFaults } from "./faults.ts";
import { levelOf } from "./levels.ts";
import { writerPortsOf } from "./roles.ts";

describe("a line of memory", () => {
  it.each([
    { name: "is constant", at: () => 200, isLevel: true },
    {
      name: "fills a cache and stops",
      at: (minute: number) => 100 + 5 * Math.min(minute, 40),
      isLevel: true,
    },
    { name: "has a peak at the end", at: (minute: number) => (minute > 115 ? 500 : 200), isLevel: true },
    { name: "gains 1 MiB a minute", at: (minute: number) => 150 + minute, isLevel: false },
    { name: "ends early", at: () => 200, minutes: 90, isLevel: false },
  ])("that $name is level: $isLevel", ({ at, minutes = 120, isLevel }) => {
    const points = Array.from({ length: minutes }, (_, minute) => ({ timeMs: minute, value: at(minute) }));
    const line = { measure: "memory", name: "metastore", points } as const;
    expect(levelOf(line, { startMs: 0, endMs: 120 }).isLevel).toBe(isLevel);
  });
});

it("gives each writer the same shard, whichever of its ports it gets", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 100; round++) {
    const writers = [0, 1, 2].map((index) => {
      const { start, end } = writerPortsOf(index);
      const address = `127.0.0.1:${start + Math.floor(random.next() * (end - start))}`;
      return { id: address, address };
    });
    const table = slotTable(writers);
    expect(writers.map((_, slot) => table.writerOf(slot))).toEqual(writers);
  }
});

it("goes on after a failed round, prints each failure, and throws the first at the end", async () => {
  const printed: string[] = [];
  const day = new Day(30, new AbortController().signal, (line) => printed.push(line));
  day.until = () => Promise.resolve();
  const rounds: number[] = [];
  const work = (round: number): Promise<void> => {
    rounds.push(round);
    return round === 2 ? Promise.resolve() : Promise.reject(new Error(`round ${round}`));
  };
  await expect(day.every(10 * MINUTE_MS, work)).rejects.toThrow("round 0");
  expect(rounds).toEqual([0, 1, 2]);
  expect(printed).toEqual([expect.stringContaining("round 0"), expect.stringContaining("round 1")]);
});

it.each([30, 120, 600])("a day of %d minutes has a fault every few minutes, and a calm end", (minutes) => {
  const day = new Day(minutes, new AbortController().signal);
  const times = planFaults(day).map(({ atMs }) => atMs);
  const gaps = times.slice(1).map((atMs, index) => (atMs - times[index]!) / MINUTE_MS);
  expect(Math.min(...gaps)).toBeGreaterThan(1);
  expect(Math.max(...gaps)).toBeLessThan(5);
  expect(day.endMs - times.at(-1)!).toBeGreaterThan(5 * MINUTE_MS);
});
