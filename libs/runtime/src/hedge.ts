import { CanceledError } from "@hearth/errors";
import type { Clock } from "./clock.ts";
import { childController } from "./deadline.ts";

/**
 * Identifies an attempt of a hedged call: the original attempt, or the second attempt that starts
 * if the first is slow.
 */
export type HedgeAttempt = "first" | "second";

export interface HedgePolicy {
  readonly afterMs: number;
  /**
   * Returns whether a second call may be started. This function is invoked at most once, when
   * `afterMs` has elapsed.
   */
  readonly mayHedge: () => boolean;
}

/**
 * Calls `operation`, and starts a second call in parallel if the first takes too long. Whichever
 * call succeeds first provides the result, and the other is aborted. The operation must be
 * idempotent, since it may run twice. Source: Dean and Barroso, "The Tail at Scale" (2013).
 *
 * @throws the earlier error if both calls fail. If the first call fails before the second has
 *   started, its error is thrown right away.
 */
export async function hedged<T>(
  operation: (attempt: HedgeAttempt, signal: AbortSignal) => Promise<T>,
  policy: HedgePolicy,
  clock: Clock,
  signal: AbortSignal,
): Promise<T> {
  const result = Promise.withResolvers<T>();
  using finished = childController(signal);
  const either = finished.signal;
  const errors: unknown[] = [];
  let runningCount = 0;
  const start = (attempt: HedgeAttempt): void => {
    runningCount++;
    operation(attempt, either).then(result.resolve, (error: unknown) => {
      errors.push(error);
      if (--runningCount === 0) result.reject(errors[0]);
    });
  };
  start("first");
  const startSecond = (): void => {
    if (runningCount > 0 && !either.aborted && policy.mayHedge()) start("second");
  };
  clock.sleep(policy.afterMs, either).then(startSecond, () => {});
  try {
    return await result.promise;
  } finally {
    finished.abort(HAS_ENDED);
  }
}

/** Without a reason, each abort would create a `DOMException` with a stack trace. */
const HAS_ENDED = new CanceledError("the hedged call has ended");
