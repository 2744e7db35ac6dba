import { Code, DomainError, isRetryable } from "@hearth/errors";
import type { RetryPolicy } from "@hearth/runtime";

/**
 * Returns whether a failed call should be retried. Timeouts are safe to retry as well, because the
 * policies in this file are only used for idempotent calls.
 */
function isRetryableOrTimeout(error: unknown): boolean {
  return isRetryable(error) || (error instanceof DomainError && error.code === Code.DeadlineExceeded);
}

/**
 * The retry policy for calls to the bucket or the metastore. Calls are retried for about two
 * minutes, which is long enough to ride out a restart.
 */
export const OUTAGE_RETRIES: RetryPolicy = {
  attempts: 120,
  minBackoffMs: 100,
  maxBackoffMs: 2_000,
  isRetryable: isRetryableOrTimeout,
};

/**
 * The retry policy for reading a single object. It gives up quickly so that one unreadable object
 * does not hold up the rest.
 */
export const OBJECT_RETRIES: RetryPolicy = { ...OUTAGE_RETRIES, attempts: 5 };
