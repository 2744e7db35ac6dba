import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { planFlush, type ShardState } from "./plan-flush.ts";

const settings = { segmentDurationMs: 500, uploadsPerHour: 0, maxSegmentBytes: 1000 };
const open: ShardState = {
  openedAtMs: 10_000,
  bufferedBytes: 1,
  batchCount: 1,
  largestPushBytes: 1,
  lastClosedAtMs: undefined,
  earlyFlushAtMs: Infinity,
  isBuilding: false,
  isDraining: false,
};

describe("planFlush", () => {
  it.each([
    { name: "nothing is open", shard: { openedAtMs: undefined }, nowMs: 10_000, want: { type: "idle" } },
    {
      name: "the first push of a shard lingers",
      shard: {},
      nowMs: 10_000,
      want: { type: "awaitTime", atMs: 10_010 },
    },
    { name: "the linger is over", shard: {}, nowMs: 10_010, want: { type: "flush", reason: "linger" } },
    {
      name: "an idle shard lingers",
      shard: { lastClosedAtMs: 9_400 },
      nowMs: 10_000,
      want: { type: "awaitTime", atMs: 10_010 },
    },
    {
      name: "a busy shard waits until its segment duration is over",
      shard: { lastClosedAtMs: 9_999 },
      nowMs: 10_100,
      want: { type: "awaitTime", atMs: 10_499 },
    },
    {
      name: "a busy shard flushes when its segment duration is over",
      shard: { lastClosedAtMs: 9_999 },
      nowMs: 10_499,
      want: { type: "flush", reason: "duration" },
    },
    {
      name: "a busy shard waits for the budget",
      shard: { lastClosedAtMs: 9_999, earlyFlushAtMs: 10_249 },
      nowMs: 10_100,
      want: { type: "awaitTime", atMs: 10_249 },
    },
    {
      name: "a busy shard flushes early when the budget allows it",
      shard: { lastClosedAtMs: 9_999, earlyFlushAtMs: 10_249 },
      nowMs: 10_249,
      want: { type: "flush", reason: "early" },
    },
    {
      name: "an early flush waits for the linger",
      shard: { lastClosedAtMs: 9_999, earlyFlushAtMs: 0 },
      nowMs: 10_000,
      want: { type: "awaitTime", atMs: 10_010 },
    },
    {
      name: "an overdrawn budget does not delay a flush",
      shard: { lastClosedAtMs: 9_999, earlyFlushAtMs: 13_000 },
      nowMs: 10_499,
      want: { type: "flush", reason: "duration" },
    },
    {
      name: "a large push only lingers, even in a busy shard",
      shard: { lastClosedAtMs: 9_999, bufferedBytes: 250, largestPushBytes: 250 },
      nowMs: 10_000,
      want: { type: "awaitTime", atMs: 10_010 },
    },
    {
      name: "a late decision still flushes",
      shard: { lastClosedAtMs: 9_999 },
      nowMs: 99_999,
      want: { type: "flush", reason: "duration" },
    },
    {
      name: "a full segment is flushed immediately",
      shard: { lastClosedAtMs: 9_999, bufferedBytes: 1000 },
      nowMs: 10_001,
      want: { type: "flush", reason: "full" },
    },
    {
      name: "a segment that is one byte short of full waits",
      shard: { lastClosedAtMs: 9_999, bufferedBytes: 999 },
      nowMs: 10_001,
      want: { type: "awaitTime", atMs: 10_499 },
    },
    {
      name: "a segment keeps growing while the previous one is built",
      shard: { isBuilding: true },
      nowMs: 11_999,
      want: { type: "awaitTime", atMs: 12_000 },
    },
    {
      name: "a segment waits at most four durations for the previous one",
      shard: { isBuilding: true },
      nowMs: 12_000,
      want: { type: "flush", reason: "linger" },
    },
    {
      name: "a full segment does not wait for the previous one",
      shard: { isBuilding: true, bufferedBytes: 1001 },
      nowMs: 10_000,
      want: { type: "flush", reason: "full" },
    },
    {
      name: "a shutdown flushes immediately",
      shard: { isBuilding: true, isDraining: true, lastClosedAtMs: 9_999 },
      nowMs: 10_000,
      want: { type: "flush", reason: "shutdown" },
    },
    {
      name: "a shutdown without an open segment does nothing",
      shard: { isDraining: true, openedAtMs: undefined },
      nowMs: 10_000,
      want: { type: "idle" },
    },
  ])("$name", ({ shard, nowMs, want }) => {
    expect(planFlush({ ...open, ...shard }, nowMs, settings)).toEqual(want);
  });

  it("without a budget, delays no push longer than the segment duration, and flushes at most one partial segment in that time", () => {
    const ms = fc.nat(5_000);
    fc.assert(
      fc.property(ms, fc.option(ms, { nil: undefined }), ms, (openedAtMs, lastClosedAgoMs, waitedMs) => {
        const lastClosedAtMs = lastClosedAgoMs === undefined ? undefined : openedAtMs - lastClosedAgoMs;
        const nowMs = openedAtMs + waitedMs;
        const plan = planFlush({ ...open, openedAtMs, lastClosedAtMs }, nowMs, settings);
        const mayFlush = waitedMs >= 10 && nowMs - (lastClosedAtMs ?? -Infinity) >= 500;
        expect(plan.type).toBe(mayFlush || waitedMs >= 500 ? "flush" : "awaitTime");
        const wakesInTime = plan.type !== "awaitTime" || (plan.atMs > nowMs && plan.atMs <= openedAtMs + 500);
        expect(wakesInTime).toBe(true);
      }),
    );
  });
});
