/**
 * Tests the worker's job tracking against a model of the metastore, over a network that may lose
 * any poll request or response.
 */
import { describe, expect, it } from "@jest/globals";
import { invariant } from "@hearth/errors";
import fc from "fast-check";

import { compaction, failed } from "../../test/support/jobs.ts";
import {
  applyResponse,
  applyEnd,
  applyLostLeases,
  noJobs,
  planPoll,
  type Change,
  type HeldJobs,
  type Poll,
  type PollResponse,
} from "./held-jobs.ts";
import { isSameClaim, type Job, type JobClaim } from "./job.ts";

const limits = { maxJobs: 3, jobMemoryBytes: 10 };

type Step =
  | { readonly type: "new job" }
  | { readonly type: "poll"; readonly fate: "responded" | "request lost" | "response lost" }
  | { readonly type: "end"; readonly pick: number; readonly sizeBytes: number }
  | { readonly type: "expire"; readonly pick: number; readonly isTaken: boolean }
  | { readonly type: "release" }
  | { readonly type: "lose leases" };

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ type: fc.constant("new job" as const) }),
  fc.record({
    type: fc.constant("poll" as const),
    fate: fc.constantFrom("responded", "responded", "responded", "request lost", "response lost"),
  }),
  fc.record({
    type: fc.constant("end" as const),
    pick: fc.nat(10),
    sizeBytes: fc.constantFrom(1, 600_000),
  }),
  fc.record({ type: fc.constant("expire" as const), pick: fc.nat(10), isTaken: fc.boolean() }),
  fc.record({ type: fc.constant("release" as const) }),
  fc.record({ type: fc.constant("lose leases" as const) }),
);

interface StoredJob {
  readonly job: number;
  token: number;
  holder: "worker" | "other" | "nobody" | "done";
}

/** A minimal model of the metastore that follows the job polling protocol. */
class ModelMetastore {
  readonly jobs: StoredJob[] = [];
  /** The names of the job runs whose reports the metastore accepted. */
  readonly accepted: string[] = [];

  addJob(): void {
    this.jobs.push({ job: this.jobs.length + 1, token: 0, holder: "nobody" });
  }

  heldByWorker(): StoredJob[] {
    return this.jobs.filter(({ holder }) => holder === "worker");
  }

  poll({ held, reports, jobCapacity }: Poll): PollResponse {
    const isCurrent = (claim: JobClaim): boolean =>
      this.heldByWorker().some(({ job, token }) => job === claim.job && token === claim.token);
    const rejections = reports.flatMap(({ claim, outcome }) => {
      if (!isCurrent(claim)) return [{ claim, reason: "no such claim" }];
      const isDone = outcome.case === "failed";
      this.jobs[claim.job - 1]!.holder = isDone ? "done" : "nobody";
      if (isDone) this.accepted.push(outcome.value.reason);
      return [];
    });
    const revoked = held.filter((claim) => !isCurrent(claim));
    const named = new Set(held.map(({ job }) => job));
    const offered = this.heldByWorker().filter(({ job }) => !named.has(job));
    return {
      jobs: [...offered, ...this.assign(jobCapacity)].map(toJob),
      unreadable: [],
      revoked,
      rejections,
      leaseMs: 1,
    };
  }

  private assign(jobCapacity: number): StoredJob[] {
    const assigned: StoredJob[] = [];
    for (const job of this.jobs.filter(({ holder }) => holder === "nobody")) {
      if (assigned.length >= jobCapacity) continue;
      job.holder = "worker";
      job.token++;
      assigned.push(job);
    }
    return assigned;
  }
}

function toJob({ job, token }: StoredJob): Job {
  return compaction({ job, token });
}

/** Wraps the worker state under test and checks its invariants. */
class CheckedWorker {
  held: HeldJobs = noJobs(limits);
  /** The job runs that are in progress, keyed by job number. */
  readonly runs = new Map<number, { claim: JobClaim; name: string; isStopped: boolean }>();
  /** The runs that finished on their own (without being stopped) and have not been reported yet. */
  readonly unreported = new Map<string, JobClaim>();
  #runCount = 0;

  plan(): Poll {
    const poll = planPoll(this.held, false);
    const reported = poll.reports.flatMap(({ outcome }) =>
      outcome.case === "failed" ? [outcome.value.reason] : [],
    );
    const postponed = [...this.unreported]
      .filter(([name]) => !reported.includes(name))
      .map(([, claim]) => claim);
    const isNamed = (claim: JobClaim): boolean => poll.held.some((held) => isSameClaim(held, claim));
    invariant(
      reported.every((name) => this.unreported.has(name)),
      "only runs that ended without being stopped are reported",
    );
    invariant(postponed.every(isNamed), "a run that is reported later is named as held until then");
    invariant(this.unreported.size === 0 || reported.length > 0, "every poll reports something if it can");
    return poll;
  }

  receive(poll: Poll, response: PollResponse): void {
    const change = applyResponse(this.held, poll, response);
    for (const { outcome } of change.settled) {
      invariant(
        outcome.case !== "failed" || this.unreported.delete(outcome.value.reason),
        "a report is settled once",
      );
    }
    this.#follow(change);
  }

  loseLeases(): void {
    this.#follow(applyLostLeases(this.held));
  }

  end(pick: number, sizeBytes: number): void {
    const run = [...this.runs.values()][pick % Math.max(1, this.runs.size)];
    if (run === undefined) return;
    this.runs.delete(run.claim.job);
    if (!run.isStopped) this.unreported.set(run.name, run.claim);
    this.held = applyEnd(this.held, { claim: run.claim, outcome: failed(run.name) }, sizeBytes);
  }

  #follow({ held, start, stop }: Change): void {
    this.held = held;
    for (const { job } of stop) this.runs.get(job)!.isStopped = true;
    for (const job of start) {
      invariant(!this.runs.has(job.claim.job), "a job runs once at a time");
      const name = `run ${++this.#runCount}`;
      this.runs.set(job.claim.job, { claim: job.claim, name, isStopped: false });
    }
    invariant(this.runs.size <= limits.maxJobs, "the number of running jobs stays within the limit");
  }
}

function take(step: Step, metastore: ModelMetastore, worker: CheckedWorker): void {
  switch (step.type) {
    case "new job":
      return metastore.addJob();
    case "poll": {
      const poll = worker.plan();
      if (step.fate === "request lost") return undefined;
      const response = metastore.poll(poll);
      return step.fate === "responded" ? worker.receive(poll, response) : undefined;
    }
    case "end":
      return worker.end(step.pick, step.sizeBytes);
    case "expire": {
      const mine = metastore.heldByWorker();
      const job = mine[step.pick % Math.max(1, mine.length)];
      if (job !== undefined) Object.assign(job, step.isTaken ? reassigned(job) : { holder: "nobody" });
      return undefined;
    }
    case "release":
      for (const job of metastore.jobs) if (job.holder === "other") job.holder = "nobody";
      return undefined;
    default:
      return worker.loseLeases();
  }
}

function reassigned({ token }: StoredJob): Partial<StoredJob> {
  return { holder: "other", token: token + 1 };
}

describe("a worker and a metastore", () => {
  it("lose no job and never run one twice at the same time, whichever messages are lost", () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const metastore = new ModelMetastore();
        const worker = new CheckedWorker();
        for (const each of steps) take(each, metastore, worker);
        // From here on no messages are lost, so every job must complete. We allow one round per
        // job, plus extra rounds for any runs that the random steps above left unfinished.
        take({ type: "release" }, metastore, worker);
        for (let round = 0; round < 2 * metastore.jobs.length + 5; round++) {
          take({ type: "poll", fate: "responded" }, metastore, worker);
          while (worker.runs.size > 0) worker.end(0, 1);
        }
        expect(metastore.jobs.filter(({ holder }) => holder !== "done")).toEqual([]);
        expect([worker.held.jobs.size, worker.unreported.size]).toEqual([0, 0]);
        expect(new Set(metastore.accepted).size).toBe(metastore.jobs.length);
      }),
      { numRuns: 500 },
    );
  });
});
