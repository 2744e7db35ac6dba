import type { Clock } from "./clock.ts";
import type { Random } from "./random.ts";

export interface Backoff {
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
}

export interface RetryPolicy extends Backoff {
  /** The maximum number of attempts, including the first. Must be at least 1. */
  readonly attempts: number;
  /** Returns whether an operation that failed with `error` is worth retrying. */
  readonly isRetryable: (error: unknown) => boolean;
}

/**
 * Returns the pause after a failure: `minBackoffMs`, doubled for each earlier failure in a row, up
 * to `maxBackoffMs`. Callers that may fail together multiply it by a random number.
 */
export function backoffMs({ minBackoffMs, maxBackoffMs }: Backoff, earlierFailureCount: number): number {
  // Without a cap, the power would reach Infinity, which turns a minimum of 0 into NaN.
  return Math.min(maxBackoffMs, minBackoffMs * 2 ** Math.min(64, earlierFailureCount));
}

/**
 * Calls `operation` until it succeeds. Stops when an error is not retryable, the attempts are
 * used up, or `signal` aborts. Each retry first waits for a random time below {@link backoffMs}.
 * Source: "full jitter" in Brooker, "Exponential Backoff And Jitter" (2015).
 *
 * @throws the last error from `operation`, or the signal's abort reason.
 */
export async function retry<T>(
  operation: (attempt: number) => Promise<T>,
  policy: RetryPolicy,
  deps: { clock: Clock; random: Random },
  signal: AbortSignal,
): Promise<T> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await operation(attempt);
    } catch (error) {
      if (attempt + 1 >= policy.attempts || signal.aborted || !policy.isRetryable(error)) throw error;
      await deps.clock.sleep(deps.random.next() * backoffMs(policy, attempt), signal);
    }
  }
}
