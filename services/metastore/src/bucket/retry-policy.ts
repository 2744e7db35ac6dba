import { Code, DomainError, isRetryable } from "@hearth/errors";
import type { RetryPolicy } from "@hearth/runtime";

/** Timeouts are retried too, since all calls made with these policies are idempotent. */
function isRetryableOrTimeout(error: unknown): boolean {
  return isRetryable(error) || (error instanceof DomainError && error.code === Code.DeadlineExceeded);
}

/**
 * Retries calls to the bucket or the metastore for about two minutes, enough for either to restart.
 */
export const OUTAGE_RETRIES: RetryPolicy = {
  attempts: 120,
  minBackoffMs: 100,
  maxBackoffMs: 2_000,
  isRetryable: isRetryableOrTimeout,
};

/** Retries reading a single object only briefly, so that it does not hold up the others. */
export const OBJECT_RETRIES: RetryPolicy = { ...OUTAGE_RETRIES, attempts: 5 };
