import { isRetryable } from "@hearth/errors";
import type { RetryPolicy } from "@hearth/runtime";

/**
 * The retry policy for each bucket operation. The backoff delays add up to about six seconds at
 * most. If an outage lasts longer than that, the job fails and is repeated later.
 */
export const STORAGE_RETRIES: RetryPolicy = {
  attempts: 6,
  minBackoffMs: 200,
  maxBackoffMs: 5_000,
  isRetryable,
};
