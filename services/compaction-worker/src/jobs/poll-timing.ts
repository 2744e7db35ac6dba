/** Decides when to poll. All functions are pure, and all times come from one monotonic clock. */
import { backoffMs } from "@hearth/runtime";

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
