/**
 * Tracks the jobs that a worker holds and decides what to report to the metastore. Polls and their
 * responses can be lost, leases can expire, and the metastore may offer a job that the worker
 * already has. These rules ensure that the worker never loses a job and never runs the same job
 * twice at once:
 *
 * - A job starts when it is first offered. A second run of the job cannot start until the first run
 *   has ended, even if the first run has already been asked to stop.
 * - A job's outcome is resent with every poll until the metastore responds or revokes the worker's
 *   claim on the job.
 * - A revoked job is stopped, and its outcome is not reported.
 * - If a poll does not mention an assigned job, the metastore offers the job again. The worker can
 *   therefore safely ignore an offer that it cannot accept yet.
 *
 * Only one poll is in flight at a time. All functions here are pure, so it is up to the caller to
 * start and stop the jobs.
 */
import { assertNever, invariant } from "@hearth/errors";
import {
  failure,
  isSameClaim,
  type Job,
  type JobClaim,
  type JobOutcome,
  type JobReport,
  RETURNED,
} from "./job.ts";

export interface WorkerLimits {
  /** Maximum number of concurrent jobs, at least 1. */
  readonly maxJobs: number;
  /** The memory that one job may take. The metastore cuts jobs to fit. */
  readonly jobMemoryBytes: number;
}

export interface HeldJobs {
  readonly limits: WorkerLimits;
  /** The held jobs, keyed by job number. The worker holds at most one claim per job. */
  readonly jobs: ReadonlyMap<number, HeldJob>;
  /** True once the worker is shutting down and no longer accepts jobs. */
  readonly isClosing: boolean;
}

interface HeldJob {
  readonly claim: JobClaim;
  readonly stage: Stage;
}

type Stage =
  | { readonly type: "running" }
  /**
   * The job has been asked to stop, but is still running. Afterward, we either report it so that
   * the metastore can reassign it ("return"), or report nothing ("forget").
   */
  | { readonly type: "stopping"; readonly whenStopped: "return" | "forget" }
  /**
   * The job has ended and is waiting to be reported. `sizeBytes` is the encoded size of its report.
   */
  | { readonly type: "ended"; readonly outcome: JobOutcome; readonly sizeBytes: number };

/** The request that a worker sends when it polls the metastore. */
export interface Poll {
  readonly jobCapacity: number;
  readonly jobMemoryBytes: number;
  /** The jobs that are still running, or whose reports did not fit in this poll. */
  readonly held: readonly JobClaim[];
  readonly reports: readonly JobReport[];
}

/** The metastore's response to a poll. */
export interface PollResponse {
  readonly jobs: readonly Job[];
  /**
   * The jobs that the metastore offered but the worker could not decode. They are reported as
   * transient failures, since another worker may understand them.
   */
  readonly unreadable: readonly { readonly claim: JobClaim; readonly reason: string }[];
  readonly revoked: readonly JobClaim[];
  readonly rejections: readonly { readonly claim: JobClaim; readonly reason: string }[];
  /** The lease duration. A lease expires unless a poll renews it within this time. */
  readonly leaseMs: number;
}

/**
 * The result of a state transition: the new state, and the jobs that the caller must start or stop.
 */
export interface Change {
  readonly held: HeldJobs;
  readonly start: readonly Job[];
  readonly stop: readonly JobClaim[];
  /**
   * The outcomes that no longer need to be reported. If the metastore rejected an outcome,
   * `rejection` gives the reason.
   */
  readonly settled: readonly (JobReport & { readonly rejection: string | undefined })[];
}

/**
 * The maximum combined size of the job reports in one poll. The limit exists because each poll
 * becomes an entry in the metastore's replicated log. Reports that do not fit wait for the next
 * poll, and a report that is larger than the limit is sent on its own.
 */
const MAX_REPORT_BYTES = 1 << 20;

export function noJobs(limits: WorkerLimits): HeldJobs {
  return { limits, jobs: new Map(), isClosing: false };
}

/**
 * Decides what to send in the next poll.
 *
 * @param isBackingOff - true while the worker is backing off after a transient failure. In that
 *   case, the poll does not ask for new jobs.
 */
export function planPoll(held: HeldJobs, isBackingOff: boolean): Poll {
  const jobs = [...held.jobs.values()];
  const reports = reportsThatFit(jobs);
  const reported = new Set(reports.map(({ claim }) => claim.job));
  const takesJobs = !held.isClosing && !isBackingOff;
  return {
    jobCapacity: takesJobs ? Math.max(0, held.limits.maxJobs - runningCount(held)) : 0,
    jobMemoryBytes: held.limits.jobMemoryBytes,
    held: jobs.filter((job) => !reported.has(job.claim.job) && !isForgotten(job)).map(({ claim }) => claim),
    reports,
  };
}

/** Updates the held jobs with the metastore's response to `poll`. */
export function applyResponse(before: HeldJobs, poll: Poll, response: PollResponse): Change {
  const jobs = new Map(before.jobs);
  const change = { start: [] as Job[], stop: [] as JobClaim[], settled: [] as Change["settled"][number][] };
  for (const report of poll.reports) {
    const rejection = response.rejections.find(({ claim }) => isSameClaim(claim, report.claim))?.reason;
    if (claimIsHeld(jobs, report.claim)) jobs.delete(report.claim.job);
    change.settled.push({ ...report, rejection });
  }
  for (const claim of response.revoked) {
    if (claimIsHeld(jobs, claim)) revoke(jobs, claim, change);
  }
  for (const job of response.jobs) acceptOrReturn({ ...before, jobs }, jobs, job, change);
  for (const { claim, reason } of response.unreadable) {
    if (!jobs.has(claim.job)) jobs.set(claim.job, ended(claim, failure("transient", reason)));
  }
  return { held: { ...before, jobs }, ...change };
}

/**
 * Records that a job has ended.
 *
 * @param sizeBytes - the encoded size of the job's report.
 */
export function applyEnd(before: HeldJobs, report: JobReport, sizeBytes: number): HeldJobs {
  const { claim, outcome } = report;
  const job = before.jobs.get(claim.job);
  if (job === undefined || !isSameClaim(job.claim, claim)) return before;
  const jobs = new Map(before.jobs);
  if (isForgotten(job)) jobs.delete(claim.job);
  else jobs.set(claim.job, { ...job, stage: { type: "ended", outcome, sizeBytes } });
  return { ...before, jobs };
}

/**
 * Stops all running jobs. Call this when their leases may have expired. Jobs that have already
 * finished are still reported, and the metastore decides whether to accept their outcomes.
 */
export function applyLostLeases(before: HeldJobs): Change {
  return stopRunning(before, "forget");
}

/** Marks the worker as closing, so that it accepts no more jobs. */
export function applyClosing(before: HeldJobs): HeldJobs {
  return { ...before, isClosing: true };
}

/** Stops the running jobs so that they can be returned to the metastore. */
export function applyReturn(before: HeldJobs): Change {
  return stopRunning(before, "return");
}

export function isRunning(held: HeldJobs): boolean {
  return runningCount(held) > 0;
}

/** Returns whether any job outcome is waiting to be reported. */
export function hasReports(held: HeldJobs): boolean {
  return [...held.jobs.values()].some(({ stage }) => stage.type === "ended");
}

function reportsThatFit(jobs: readonly HeldJob[]): JobReport[] {
  const reports: JobReport[] = [];
  let total = 0;
  for (const { claim, stage } of jobs) {
    if (stage.type !== "ended") continue;
    total += stage.sizeBytes;
    if (reports.length > 0 && total > MAX_REPORT_BYTES) break;
    reports.push({ claim, outcome: stage.outcome });
  }
  return reports;
}

function acceptOrReturn(
  held: HeldJobs,
  jobs: Map<number, HeldJob>,
  job: Job,
  change: { start: Job[]; stop: JobClaim[]; settled: Change["settled"][number][] },
): void {
  const known = jobs.get(job.claim.job);
  // Ignore the offer unless its fencing token is newer than the one that we already hold. Any other
  // offer is stale or a duplicate.
  if (known !== undefined && job.claim.token <= known.claim.token) return;
  if (known !== undefined) revoke(jobs, known.claim, change);
  // If the previous run of this job is still stopping, ignore the assignment. The metastore will
  // send it again later.
  if (jobs.has(job.claim.job)) return;
  if (held.isClosing || runningCount(held) >= held.limits.maxJobs) {
    jobs.set(job.claim.job, ended(job.claim, RETURNED));
    return;
  }
  jobs.set(job.claim.job, { claim: job.claim, stage: { type: "running" } });
  change.start.push(job);
}

/**
 * Creates the entry for a job that ended without ever running. The report for such a job is so
 * small that we count it as 0 bytes.
 */
function ended(claim: JobClaim, outcome: JobOutcome): HeldJob {
  return { claim, stage: { type: "ended", outcome, sizeBytes: 0 } };
}

/**
 * Gives up a claim. If the job is still running, it is stopped. If it has already ended, its
 * outcome is discarded.
 */
function revoke(
  jobs: Map<number, HeldJob>,
  claim: JobClaim,
  change: { stop: JobClaim[]; settled: Change["settled"][number][] },
): void {
  const job = jobs.get(claim.job);
  invariant(job !== undefined, "cannot revoke a claim that is not held");
  switch (job.stage.type) {
    case "running":
      change.stop.push(claim);
      jobs.set(claim.job, { ...job, stage: { type: "stopping", whenStopped: "forget" } });
      break;
    case "stopping":
      jobs.set(claim.job, { ...job, stage: { type: "stopping", whenStopped: "forget" } });
      break;
    case "ended":
      jobs.delete(claim.job);
      change.settled.push({ claim, outcome: job.stage.outcome, rejection: "claim was revoked" });
      break;
    default:
      assertNever(job.stage);
  }
}

function stopRunning(before: HeldJobs, whenStopped: "return" | "forget"): Change {
  const jobs = new Map(before.jobs);
  const stop: JobClaim[] = [];
  for (const job of before.jobs.values()) {
    if (job.stage.type !== "running") continue;
    jobs.set(job.claim.job, { ...job, stage: { type: "stopping", whenStopped } });
    stop.push(job.claim);
  }
  return { held: { ...before, jobs }, start: [], stop, settled: [] };
}

function claimIsHeld(jobs: ReadonlyMap<number, HeldJob>, claim: JobClaim): boolean {
  return jobs.get(claim.job)?.claim.token === claim.token;
}

function isForgotten({ stage }: HeldJob): boolean {
  return stage.type === "stopping" && stage.whenStopped === "forget";
}

/** Returns the number of jobs that are running or still stopping. */
function runningCount({ jobs }: HeldJobs): number {
  return [...jobs.values()].filter(({ stage }) => stage.type !== "ended").length;
}
