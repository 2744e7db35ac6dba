import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import { backoffMs } from "@hearth/runtime";

import type { JobOutcome } from "./job.ts";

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

const BACKOFF = { minBackoffMs: 5_000, maxBackoffMs: 60_000 };

export const noBackoff: WorkerBackoff = { untilMs: 0, failureCount: 0 };

/** Updates the backoff state with the outcome of a job. */
export function stepBackoff(backoff: WorkerBackoff, outcome: JobOutcome, nowMs: number): WorkerBackoff {
  if (outcome.case === "compacted" || outcome.case === "deleted") return noBackoff;
  if (outcome.case !== "failed" || outcome.value.failureClass !== FailureClass.TRANSIENT) return backoff;
  // Single unreadable objects say nothing about the next job.
  if (outcome.value.faults.length > 0) return backoff;
  // A job that fails during the pause has hit the same outage that started the pause, so we don't
  // count it as another failure.
  if (nowMs < backoff.untilMs) return backoff;
  return {
    untilMs: nowMs + backoffMs(BACKOFF, backoff.failureCount),
    failureCount: backoff.failureCount + 1,
  };
}
