/**
 * The jobs that a worker holds, and what it reports to the metastore. Polls and answers may get
 * lost, leases may expire, and the metastore may offer a job that the worker already has. To lose
 * no job, and never to run one twice at the same time, the worker follows these rules:
 *
 * - A job runs from the first answer that offers it until it ends. A second run never starts before
 *   the first has ended, even if the first is already being stopped.
 * - An outcome is included in every poll until one of these polls is answered, or until the claim
 *   is revoked.
 * - A revoked job is stopped, and its outcome is not reported.
 * - If a poll does not name a job, the metastore offers the job again. The worker can therefore
 *   ignore an offer that it cannot take yet.
 *
 * Only one poll is in flight at a time. All functions are pure: the caller starts and stops the
 * jobs.
 */
import { assertNever, invariant } from "@hearth/errors";
import {
  isSameClaim,
  sourceBytesOf,
  type Job,
  type JobClaim,
  type JobOutcome,
  type JobReport,
} from "./job.ts";

export interface WorkerLimits {
  /** Maximum number of concurrent jobs, at least 1. */
  readonly maxJobs: number;
  /** Maximum total source size of the running jobs. A single job may exceed it if it runs alone. */
  readonly maxSourceBytes: number;
}

export interface HeldJobs {
  readonly limits: WorkerLimits;
  /** Keyed by job number; at most one claim is held per job. */
  readonly jobs: ReadonlyMap<number, HeldJob>;
  /** The worker takes no more jobs. */
  readonly isClosing: boolean;
}

interface HeldJob {
  readonly claim: JobClaim;
  readonly sourceBytes: number;
  readonly stage: Stage;
}

type Stage =
  | { readonly type: "running" }
  /** Asked to stop, but still running. */
  | { readonly type: "stopping"; readonly whenStopped: "return" | "forget" }
  /** Waiting to be reported. `sizeBytes` is the encoded size of the report. */
  | { readonly type: "ended"; readonly outcome: JobOutcome; readonly sizeBytes: number };

/** Content of a poll. */
export interface Poll {
  readonly jobCapacity: number;
  readonly byteCapacity: number;
  /** Jobs that the worker is running, or will report in a later poll. */
  readonly held: readonly JobClaim[];
  readonly reports: readonly JobReport[];
}

/** The metastore's answer to a poll. */
export interface PollAnswer {
  readonly jobs: readonly Job[];
  /** Offered jobs that could not be decoded. They are reported as failed. */
  readonly unreadable: readonly { readonly claim: JobClaim; readonly reason: string }[];
  readonly revoked: readonly JobClaim[];
  readonly refusals: readonly { readonly claim: JobClaim; readonly reason: string }[];
  /** A lease expires when it has not been renewed by a poll for this long. */
  readonly leaseMs: number;
}

/** The new state, and what the caller must do. */
export interface Change {
  readonly held: HeldJobs;
  readonly start: readonly Job[];
  readonly stop: readonly JobClaim[];
  /**
   * Outcomes that need not be reported any more. `refusal` is the reason if the metastore did not
   * accept one.
   */
  readonly settled: readonly (JobReport & { readonly refusal: string | undefined })[];
}

/**
 * Size limit of the reports in one poll, since every poll becomes an entry of the replicated log.
 * The other reports wait for the next poll. A single report may exceed the limit.
 */
const MAX_REPORT_BYTES = 1 << 20;

export function noJobs(limits: WorkerLimits): HeldJobs {
  return { limits, jobs: new Map(), isClosing: false };
}

/**
 * Plans the next poll.
 *
 * @param isResting - the worker takes no jobs for a while, after a storage failure.
 */
export function planPoll(held: HeldJobs, isResting: boolean): Poll {
  const jobs = [...held.jobs.values()];
  const reports = reportsThatFit(jobs);
  const reported = new Set(reports.map(({ claim }) => claim.job));
  const takesJobs = !held.isClosing && !isResting;
  const { jobCount, sourceBytes } = load(held);
  return {
    jobCapacity: takesJobs ? Math.max(0, held.limits.maxJobs - jobCount) : 0,
    byteCapacity: takesJobs ? Math.max(0, held.limits.maxSourceBytes - sourceBytes) : 0,
    held: jobs.filter((job) => !reported.has(job.claim.job) && !isForgotten(job)).map(({ claim }) => claim),
    reports,
  };
}

/** Applies the answer to `poll`. */
export function applyAnswer(before: HeldJobs, poll: Poll, answer: PollAnswer): Change {
  const jobs = new Map(before.jobs);
  const change = { start: [] as Job[], stop: [] as JobClaim[], settled: [] as Change["settled"][number][] };
  for (const report of poll.reports) {
    const refusal = answer.refusals.find(({ claim }) => isSameClaim(claim, report.claim))?.reason;
    if (claimIsHeld(jobs, report.claim)) jobs.delete(report.claim.job);
    change.settled.push({ ...report, refusal });
  }
  for (const claim of answer.revoked) {
    if (claimIsHeld(jobs, claim)) revoke(jobs, claim, change);
  }
  for (const job of answer.jobs) takeOrLeave({ ...before, jobs }, jobs, job, change);
  for (const { claim, reason } of answer.unreadable) {
    if (!jobs.has(claim.job)) jobs.set(claim.job, ended(claim, { type: "failed", reason, faults: [] }));
  }
  return { held: { ...before, jobs }, ...change };
}

/** Records that a job has ended. @param sizeBytes - encoded size of the report. */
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
 * Stops all running jobs because their leases must be assumed lost. Outcomes that are waiting are
 * still reported: the metastore decides whether they count.
 */
export function applyLostLeases(before: HeldJobs): Change {
  return stopRunning(before, "forget");
}

/** Takes no more jobs. */
export function applyClosing(before: HeldJobs): HeldJobs {
  return { ...before, isClosing: true };
}

/** Stops the running jobs, to return them to the metastore. */
export function applyReturn(before: HeldJobs): Change {
  return stopRunning(before, "return");
}

export function isRunning(held: HeldJobs): boolean {
  return load(held).jobCount > 0;
}

/** Whether any outcome is waiting to be reported. */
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

function takeOrLeave(
  held: HeldJobs,
  jobs: Map<number, HeldJob>,
  job: Job,
  change: { start: Job[]; stop: JobClaim[]; settled: Change["settled"][number][] },
): void {
  const known = jobs.get(job.claim.job);
  // Ignore an offer that is repeated, or that comes from an outdated answer.
  if (known !== undefined && job.claim.token <= known.claim.token) return;
  if (known !== undefined) revoke(jobs, known.claim, change);
  // The previous run must end first.
  if (jobs.has(job.claim.job)) return;
  const sourceBytes = sourceBytesOf(job);
  if (held.isClosing || !fits(held, sourceBytes)) {
    const why = held.isClosing ? "closing" : "no room";
    jobs.set(job.claim.job, ended(job.claim, { type: "returned", why }));
    return;
  }
  jobs.set(job.claim.job, { claim: job.claim, sourceBytes, stage: { type: "running" } });
  change.start.push(job);
}

/** Outcome of a job that never ran. Its report is small enough to count as 0 bytes. */
function ended(claim: JobClaim, outcome: JobOutcome): HeldJob {
  return { claim, sourceBytes: 0, stage: { type: "ended", outcome, sizeBytes: 0 } };
}

/** Drops a held claim: stops its job, or discards its outcome. */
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
      change.settled.push({ claim, outcome: job.stage.outcome, refusal: "claim was revoked" });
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

function fits(held: HeldJobs, bytes: number): boolean {
  const { jobCount, sourceBytes } = load(held);
  if (jobCount === 0) return true;
  return jobCount < held.limits.maxJobs && sourceBytes + bytes <= held.limits.maxSourceBytes;
}

/** Number and total size of the jobs that are running or being stopped. */
function load({ jobs }: HeldJobs): { readonly jobCount: number; readonly sourceBytes: number } {
  let jobCount = 0;
  let sourceBytes = 0;
  for (const job of jobs.values()) {
    if (job.stage.type === "ended") continue;
    jobCount++;
    sourceBytes += job.sourceBytes;
  }
  return { jobCount, sourceBytes };
}
