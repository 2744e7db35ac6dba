/**
 * Decides when the worker polls the metastore, which hands out jobs, takes their outcomes and
 * renews their leases. All functions are pure, and all times come from one monotonic clock.
 */
import { backoffMs } from "@hearth/runtime";
import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import type { JobOutcome } from "./job.ts";

export interface PollTiming {
  /** Time of the first poll. */
  readonly firstPollMs: number;
  /** The interval between polls while the worker has nothing to report. */
  readonly intervalMs: number;
}

/** A summary of past polls, used to schedule the next poll. */
export interface PollHistory {
  /**
   * The time at which the last successful poll was sent, or undefined if no poll has succeeded yet.
   * We do not know exactly when the metastore renewed the leases, so we use the send time as a
   * conservative estimate.
   */
  readonly renewedMs: number | undefined;
  /** The time at which the last poll completed or failed, or undefined before the first poll. */
  readonly endedMs: number | undefined;
  /** The number of consecutive failed polls. */
  readonly failureCount: number;
  /** The lease duration given in the metastore's last response. */
  readonly leaseMs: number;
}

/**
 * The minimum pause between two polls. It allows jobs that end at about the same time to be
 * reported in a single poll.
 */
export const MIN_PAUSE_MS = 100;
const BACKOFF = { minBackoffMs: 250, maxBackoffMs: 10_000 };

export const noPolls: PollHistory = {
  renewedMs: undefined,
  endedMs: undefined,
  failureCount: 0,
  leaseMs: Infinity,
};

/** Records a successful poll. */
export function stepSucceeded(
  history: PollHistory,
  poll: { readonly sentMs: number; readonly endedMs: number; readonly leaseMs: number },
): PollHistory {
  const { sentMs, endedMs, leaseMs } = poll;
  return { ...history, renewedMs: sentMs, endedMs, leaseMs, failureCount: 0 };
}

/** Records a poll that failed or timed out. We assume that such a poll did not renew the leases. */
export function stepFailed(history: PollHistory, endedMs: number): PollHistory {
  return { ...history, endedMs, failureCount: history.failureCount + 1 };
}

/**
 * Returns the time at which the next poll is due.
 *
 * @param now.hasOutcomes - whether a job has ended since the last poll, or an outcome is still
 *   waiting to be reported.
 * @param now.holdsLeases - whether the worker has running or unreported jobs. If so, it polls at
 *   least three times per lease period, so that the leases do not expire.
 * @param now.jitter - a uniform random number in `[0, 1)`. It keeps workers whose polls failed at
 *   the same time from all retrying at once.
 */
export function nextPollMs(
  history: PollHistory,
  timing: PollTiming,
  now: { readonly hasOutcomes: boolean; readonly holdsLeases: boolean; readonly jitter: number },
): number {
  const { endedMs, failureCount, renewedMs } = history;
  if (endedMs === undefined) return timing.firstPollMs;
  const renewalMs = now.holdsLeases ? history.leaseMs / 3 : Infinity;
  if (failureCount > 0) {
    const pauseMs = backoffMs(BACKOFF, failureCount - 1);
    return endedMs + Math.min(pauseMs, renewalMs) * (0.5 + now.jitter / 2);
  }
  const soonestMs = endedMs + MIN_PAUSE_MS;
  if (now.hasOutcomes) return soonestMs;
  return Math.max(soonestMs, (renewedMs ?? endedMs) + Math.min(timing.intervalMs, renewalMs));
}

/** Returns the time after which the worker must assume that its leases have expired. */
export function leaseEndMs({ renewedMs, leaseMs }: PollHistory): number {
  return renewedMs === undefined ? Infinity : renewedMs + leaseMs;
}

/**
 * The worker's backoff state. After a transient failure, such as an unreachable bucket, the next
 * job would probably fail too. The worker therefore leaves the jobs to other workers for a while.
 * The pause doubles with each consecutive failure.
 */
export interface WorkerBackoff {
  /** The time at which the pause ends, on the monotonic clock. */
  readonly untilMs: number;
  readonly failureCount: number;
}

const JOB_BACKOFF = { minBackoffMs: 5_000, maxBackoffMs: 60_000 };

export const noBackoff: WorkerBackoff = { untilMs: 0, failureCount: 0 };

/** Updates the backoff state with the outcome of a job. */
export function stepBackoff(backoff: WorkerBackoff, outcome: JobOutcome, nowMs: number): WorkerBackoff {
  if (outcome.case === "compacted" || outcome.case === "deleted") return noBackoff;
  if (outcome.case !== "failed" || outcome.value.failureClass !== FailureClass.TRANSIENT) return backoff;
  // Here, `faults` lists single unreadable blocks, which say nothing about the next job.
  if (outcome.value.faults.length > 0) return backoff;
  // A job that fails during the pause has hit the same outage that started the pause, so we don't
  // count it as another failure.
  if (nowMs < backoff.untilMs) return backoff;
  return {
    untilMs: nowMs + backoffMs(JOB_BACKOFF, backoff.failureCount),
    failureCount: backoff.failureCount + 1,
  };
}
