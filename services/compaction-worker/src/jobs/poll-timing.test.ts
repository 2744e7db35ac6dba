import { describe, expect, it } from "@jest/globals";
import {
  leaseEndMs,
  MIN_PAUSE_MS,
  nextPollMs,
  noPolls,
  stepSucceeded,
  stepFailed,
  type PollHistory,
  noBackoff,
  stepBackoff,
} from "./poll-timing.ts";
import { failed } from "../../test/support/jobs.ts";
import { failure, REMOVED } from "./job.ts";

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

const outage = failure("transient", "no bucket");

describe("a worker that cannot reach the bucket", () => {
  it("pauses longer after each failure", () => {
    const first = stepBackoff(noBackoff, outage, 1000);
    expect(first.untilMs).toBe(6000);
    expect(stepBackoff(first, outage, 6000).untilMs).toBe(16_000);
    const later = Array.from({ length: 20 }).reduce<typeof first>(
      (rest) => stepBackoff(rest, outage, rest.untilMs),
      first,
    );
    expect(stepBackoff(later, outage, later.untilMs).untilMs).toBe(later.untilMs + 60_000);
  });

  it("counts jobs that fail at the same time as one failure", () => {
    const first = stepBackoff(noBackoff, outage, 1000);
    expect(stepBackoff(first, outage, 1001)).toEqual(first);
  });

  it.each([
    { outcome: REMOVED, want: noBackoff },
    { outcome: failed("poison"), want: { untilMs: 6000, failureCount: 1 } },
  ])("pauses until $want.untilMs after a job that ended as $outcome.case", ({ outcome, want }) => {
    expect(stepBackoff(stepBackoff(noBackoff, outage, 1000), outcome, 7000)).toEqual(want);
  });
});
