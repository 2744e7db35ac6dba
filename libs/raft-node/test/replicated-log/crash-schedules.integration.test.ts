import { describe, expect, it } from "@jest/globals";
import { noSchedules, runCrashSchedule } from "../support/crash-schedules.ts";

const SEEDS = 150;

describe("a node with random crashes, torn writes and failing disks", () => {
  it("always starts again, and loses no acknowledged entry", async () => {
    const outcome = noSchedules();
    for (let seed = 0; seed < SEEDS; seed++) await runCrashSchedule(seed, outcome);
    // Check that the random schedules actually exercised each interesting case. Otherwise the test
    // could pass without proving anything.
    expect(outcome.acknowledged).toBeGreaterThan(SEEDS * 20);
    expect(outcome.snapshots).toBeGreaterThan(SEEDS);
    expect(outcome.unacknowledgedKept).toBeGreaterThan(SEEDS / 10);
    expect(outcome.unacknowledgedLost).toBeGreaterThan(SEEDS / 10);
    expect(outcome.crashesDuringStart).toBeGreaterThan(SEEDS);
    expect(outcome.failedWrites).toBeGreaterThan(SEEDS / 10);
  });
});
