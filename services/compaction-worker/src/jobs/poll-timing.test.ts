import { describe, expect, it } from "@jest/globals";

import {
  leaseEndMs,
  MIN_PAUSE_MS,
  nextPollMs,
  noPolls,
  stepSucceeded,
  stepFailed,
  type PollHistory,
} from "./poll-timing.ts";

const timing = { firstPollMs: 700, intervalMs: 5000 };
const quiet = { hasOutcomes: false, holdsLeases: false, jitter: 0 };
const responded = stepSucceeded(noPolls, { sentMs: 1000, endedMs: 1200, leaseMs: 15_000 });

function failedTimes(count: number): PollHistory {
  return Array.from({ length: count }).reduce<PollHistory>((history) => stepFailed(history, 2000), responded);
}

describe("the next poll", () => {
  it.each([
    { name: "comes first at the configured time", history: noPolls, now: quiet, want: 700 },
    { name: "comes after the interval", history: responded, now: quiet, want: 6000 },
    {
      name: "comes soon after a job has ended",
      history: responded,
      now: { ...quiet, hasOutcomes: true },
      want: 1300,
    },
    {
      name: "comes three times per lease while leases are held",
      history: stepSucceeded(noPolls, { sentMs: 1000, endedMs: 1200, leaseMs: 6000 }),
      now: { ...quiet, holdsLeases: true },
      want: 3000,
    },
    {
      name: "keeps the minimum pause after a slow poll",
      history: stepSucceeded(noPolls, { sentMs: 1000, endedMs: 9000, leaseMs: 6000 }),
      now: { ...quiet, holdsLeases: true },
      want: 9000 + MIN_PAUSE_MS,
    },
    {
      name: "comes after a short pause when one poll failed",
      history: failedTimes(1),
      now: quiet,
      want: 2125,
    },
    {
      name: "comes after a longer pause when several polls failed",
      history: failedTimes(4),
      now: quiet,
      want: 3000,
    },
    {
      name: "adds jitter to the pause",
      history: failedTimes(1),
      now: { ...quiet, jitter: 1 },
      want: 2250,
    },
    {
      name: "comes after at most ten seconds",
      history: failedTimes(50),
      now: { ...quiet, jitter: 1 },
      want: 12_000,
    },
    {
      name: "comes in time to renew the leases, however many polls failed",
      history: failedTimes(50),
      now: { ...quiet, holdsLeases: true, jitter: 1 },
      want: 7000,
    },
  ])("$name", ({ history, now, want }) => {
    expect(nextPollMs(history, timing, now)).toBe(want);
  });
});

describe("leases", () => {
  it("last from when the last successful poll was sent", () => {
    expect(leaseEndMs(noPolls)).toBe(Infinity);
    expect(leaseEndMs(failedTimes(3))).toBe(16_000);
  });
});
