import type { Clock } from "./clock.ts";
import type { Random } from "./random.ts";

export interface RetryPolicy {
  /** The maximum number of attempts, including the first. Must be at least 1. */
  readonly attempts: number;
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
  /** Returns whether an operation that failed with `error` is worth retrying. */
  readonly isRetryable: (error: unknown) => boolean;
}

/**
 * Calls `operation` until it succeeds. Gives up when an error is not retryable, the attempts are
 * used up, or `signal` aborts. Retries use exponential backoff with full jitter: retry `n`
 * (counting from 0) first waits for a random time below `min(maxBackoffMs, minBackoffMs · 2^n)`.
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
      const ceilingMs = Math.min(policy.maxBackoffMs, policy.minBackoffMs * 2 ** attempt);
      await deps.clock.sleep(deps.random.next() * ceilingMs, signal);
    }
  }
}
