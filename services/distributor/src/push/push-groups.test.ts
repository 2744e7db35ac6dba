import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { PushGroups, type Groupable } from "./push-groups.ts";

interface Case {
  readonly name: string;
  /** Each push is named after its time of arrival. */
  readonly pushes: Readonly<Record<number, Partial<Groupable>>>;
  readonly flushesAtMs?: readonly number[];
  readonly preparingMs?: number;
  readonly maxWaitMs?: number;
  readonly want: readonly string[];
}

const HALF = { workBytes: 2 ** 19 };

describe("PushGroups", () => {
  it.each<Case>([
    { name: "lone pushes do not wait", pushes: { 0: {}, 100: {} }, want: ["0 at 0", "100 at 100"] },
    {
      name: "pushes accumulate for a moment after a release",
      pushes: { 0: {}, 5: {}, 15: {} },
      want: ["0 at 0", "5,15 at 20"],
    },
    {
      name: "pushes wait for a known flush",
      pushes: { 0: {}, 100: {} },
      flushesAtMs: [200],
      want: ["0,100 at 200"],
    },
    {
      name: "a group leaves time to be prepared",
      pushes: { 0: {}, 100: {} },
      flushesAtMs: [200],
      preparingMs: 30,
      want: ["0,100 at 170"],
    },
    {
      name: "a push that has missed its group waits for the next flush",
      pushes: { 0: {}, 105: {}, 200: {} },
      flushesAtMs: [110, 300],
      preparingMs: 10,
      want: ["0 at 100", "105,200 at 290"],
    },
    {
      name: "no push waits longer than the limit",
      pushes: { 0: {}, 50: {} },
      flushesAtMs: [5000],
      want: ["0,50 at 250"],
    },
    {
      name: "a limit of 0 turns groups off",
      pushes: { 0: {}, 5: {} },
      flushesAtMs: [200],
      maxWaitMs: 0,
      want: ["0 at 0", "5 at 5"],
    },
    {
      name: "tenants have separate groups",
      pushes: { 0: {}, 5: { tenant: "other" }, 10: {} },
      flushesAtMs: [200],
      want: ["0,10 at 200", "5 at 200"],
    },
    {
      name: "a full group leaves at once",
      pushes: { 0: HALF, 5: HALF, 10: { profileCount: 64 }, 15: {} },
      flushesAtMs: [200],
      want: ["0,5 at 10", "10 at 15", "15 at 200"],
    },
    {
      name: "the oldest group leaves when too many tenants wait",
      pushes: Object.fromEntries(Array.from({ length: 33 }, (_, ms) => [ms, { tenant: `tenant-${ms}` }])),
      flushesAtMs: [200],
      want: Array.from({ length: 33 }, (_, ms) => `${ms} at ${ms === 0 ? 32 : 200}`),
    },
    {
      name: "a large push goes ahead on its own",
      pushes: { 0: {}, 5: { workBytes: 2 ** 21 } },
      flushesAtMs: [200],
      want: ["5 at 5", "0 at 200"],
    },
  ])("$name", async ({ pushes, flushesAtMs = [], preparingMs = 0, maxWaitMs = 250, want }) => {
    const clock = new ManualClock();
    const released: string[] = [];
    const groups = new PushGroups<Groupable & { atMs: number }>(maxWaitMs, {
      clock,
      untilFlushMs() {
        const nowMs = clock.monotonicMs();
        return (flushesAtMs.find((atMs) => atMs >= nowMs) ?? nowMs) - nowMs;
      },
      release: (group) =>
        released.push(`${group.map(({ atMs }) => atMs).join(",")} at ${clock.monotonicMs()}`),
    });
    groups.notePrepared(preparingMs);
    for (const [time, push] of Object.entries(pushes)) {
      await clock.advance(Number(time) - clock.monotonicMs());
      groups.add({ tenant: "acme", profileCount: 1, workBytes: 1, atMs: Number(time), ...push });
    }
    await clock.advance(1000);
    expect(released).toEqual(want);
  });
});
