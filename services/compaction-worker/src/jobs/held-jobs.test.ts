import { describe, expect, it } from "@jest/globals";

import { compaction, failed, objectRemoval } from "../../test/support/jobs.ts";
import {
  applyResponse,
  applyClosing,
  applyEnd,
  applyLostLeases,
  applyReturn,
  hasReports,
  isRunning,
  noJobs,
  planPoll,
  type Change,
  type HeldJobs,
  type PollResponse,
} from "./held-jobs.ts";
import { failure, type Job, RETURNED } from "./job.ts";

const limits = { maxJobs: 3, jobMemoryBytes: 1000 };
const first = { job: 1, token: 5 };
const again = { job: 1, token: 6 };
const done = failed("merge failed");

/** Sends a poll and applies the response. */
function exchange(held: HeldJobs, response: Partial<PollResponse>): Change {
  const whole = { jobs: [], unreadable: [], revoked: [], rejections: [], leaseMs: 15_000, ...response };
  return applyResponse(held, planPoll(held, false), whole);
}

function holding(...jobs: Job[]): HeldJobs {
  return exchange(noJobs(limits), { jobs }).held;
}

describe("a poll", () => {
  it("states the free capacity", () => {
    expect(planPoll(noJobs(limits), false)).toEqual({
      jobCapacity: 3,
      jobMemoryBytes: 1000,
      held: [],
      reports: [],
    });
    const held = holding(compaction(first), objectRemoval({ job: 2, token: 1 }));
    expect(planPoll(held, false)).toMatchObject({ jobCapacity: 1, jobMemoryBytes: 1000 });
  });

  it.each([
    { name: "while the worker pauses after storage failures", held: noJobs(limits), isBackingOff: true },
    { name: "when the worker is closing", held: applyClosing(noJobs(limits)), isBackingOff: false },
  ])("asks for no jobs $name", ({ held, isBackingOff }) => {
    expect(planPoll(held, isBackingOff)).toMatchObject({ jobCapacity: 0 });
  });

  it("names running jobs and reports ended ones", () => {
    const other = { job: 2, token: 9 };
    const held = applyEnd(holding(compaction(first), compaction(other)), { claim: other, outcome: done }, 10);
    const poll = planPoll(held, false);
    expect(poll.held).toEqual([first]);
    expect(poll.reports).toEqual([{ claim: other, outcome: done }]);
  });

  it("postpones reports beyond the size limit, and names their jobs until then", () => {
    const claims = [1, 2, 3].map((job) => ({ job, token: 1 }));
    const held = claims.reduce(
      (held, claim) => applyEnd(held, { claim, outcome: done }, 600_000),
      holding(...claims.map((claim) => compaction(claim))),
    );
    const poll = planPoll(held, false);
    expect([poll.reports.map(({ claim }) => claim.job), poll.held.map(({ job }) => job)]).toEqual([
      [1],
      [2, 3],
    ]);
    const { held: after } = exchange(held, {});
    expect(planPoll(after, false).reports.map(({ claim }) => claim.job)).toEqual([2]);
  });

  it("includes at least one report, however large it is", () => {
    const held = applyEnd(holding(compaction(first)), { claim: first, outcome: done }, 1 << 24);
    expect(planPoll(held, false).reports).toHaveLength(1);
  });
});

describe("an offered job", () => {
  it("is started", () => {
    const job = compaction(first);
    expect(exchange(noJobs(limits), { jobs: [job] }).start).toEqual([job]);
  });

  it("is ignored when it is already running", () => {
    const held = holding(compaction(first));
    const change = exchange(held, { jobs: [compaction(first)] });
    expect(change).toEqual({ held, start: [], stop: [], settled: [] });
  });

  it("is ignored until its older run has ended", () => {
    const change = exchange(holding(compaction(first)), { revoked: [first], jobs: [compaction(again)] });
    expect([change.start, change.stop]).toEqual([[], [first]]);
    expect(planPoll(change.held, false)).toMatchObject({ held: [], jobCapacity: 2 });
    const ended = applyEnd(change.held, { claim: first, outcome: done }, 0);
    expect(hasReports(ended)).toBe(false);
    expect(exchange(ended, { jobs: [compaction(again)] }).start).toEqual([compaction(again)]);
  });

  it("replaces an older assignment, whose outcome is no longer reported", () => {
    const ended = applyEnd(holding(compaction(first)), { claim: first, outcome: done }, 1);
    const unpolled = { ...planPoll(ended, false), reports: [] };
    const response = { jobs: [compaction(again)], unreadable: [], revoked: [], rejections: [], leaseMs: 1 };
    const change = applyResponse(ended, unpolled, response);
    expect(change.start).toEqual([compaction(again)]);
    expect(change.settled).toEqual([{ claim: first, outcome: done, rejection: "claim was revoked" }]);
  });

  it("is ignored when its token is older than the held one", () => {
    expect(exchange(holding(compaction(again)), { jobs: [compaction(first)] }).start).toEqual([]);
  });

  it.each([
    {
      name: "it exceeds the free capacity",
      held: holding(...[1, 2, 3].map((job) => compaction({ job, token: 1 }))),
    },
    { name: "the worker is closing", held: applyClosing(holding(compaction(first))) },
  ])("is returned when $name", ({ held }) => {
    const claim = { job: 7, token: 1 };
    const change = exchange(held, { jobs: [compaction(claim)] });
    expect(change.start).toEqual([]);
    expect(planPoll(change.held, false).reports).toEqual([{ claim, outcome: RETURNED }]);
  });

  it("is reported as failed when it cannot be decoded", () => {
    const { held } = exchange(noJobs(limits), { unreadable: [{ claim: first, reason: "bad metadata" }] });
    expect(planPoll(held, false).reports).toEqual([
      { claim: first, outcome: failure("transient", "bad metadata") },
    ]);
  });
});

describe("a report", () => {
  const ended = applyEnd(holding(compaction(first)), { claim: first, outcome: done }, 1);

  it("is dropped once a poll that contained it succeeds", () => {
    const change = exchange(ended, {});
    expect(change.held.jobs.size).toBe(0);
    expect(change.settled).toEqual([{ claim: first, outcome: done, rejection: undefined }]);
  });

  it("is dropped when it is rejected, with the reason", () => {
    const change = exchange(ended, { rejections: [{ claim: first, reason: "too late" }] });
    expect(change.settled).toEqual([{ claim: first, outcome: done, rejection: "too late" }]);
  });

  it("is kept when the response belongs to an earlier poll", () => {
    const poll = planPoll(holding(compaction(first)), false);
    const response = { jobs: [], unreadable: [], revoked: [], rejections: [], leaseMs: 1 };
    expect(applyResponse(ended, poll, response).held).toEqual(ended);
  });

  it("is kept when the lease of its job expires", () => {
    expect(planPoll(applyLostLeases(ended).held, false).reports).toHaveLength(1);
  });
});

describe("a running job", () => {
  it("is stopped, and not reported, when leases expire", () => {
    const change = applyLostLeases(holding(compaction(first)));
    expect(change.stop).toEqual([first]);
    expect(planPoll(change.held, false)).toMatchObject({ held: [], jobCapacity: 2 });
    const ended = applyEnd(change.held, { claim: first, outcome: done }, 1);
    expect([hasReports(ended), isRunning(ended)]).toEqual([false, false]);
  });

  it("is stopped and returned when the drain timeout has passed", () => {
    const change = applyReturn(applyClosing(holding(compaction(first))));
    expect(change.stop).toEqual([first]);
    expect(planPoll(change.held, false).held).toEqual([first]);
    const outcome = RETURNED;
    const ended = applyEnd(change.held, { claim: first, outcome }, 1);
    expect(planPoll(ended, false).reports).toEqual([{ claim: first, outcome }]);
  });
});
