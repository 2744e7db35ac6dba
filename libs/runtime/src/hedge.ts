import type { Clock } from "./clock.ts";

/** Distinguishes the two calls. */
export type Runner = "first" | "second";

export interface HedgePolicy {
  readonly afterMs: number;
  /** Called at most once, after `afterMs`. Returns whether a second call may be made. */
  readonly mayHedge: () => boolean;
}

/**
 * Calls `operation`, and calls it a second time in parallel if the first call takes too long. The
 * first success counts, and the other call is aborted. The operation must therefore be idempotent.
 *
 * @throws the first error if both calls fail, or if the first fails before the second has started.
 */
export async function hedged<T>(
  operation: (runner: Runner, signal: AbortSignal) => Promise<T>,
  policy: HedgePolicy,
  clock: Clock,
  signal: AbortSignal,
): Promise<T> {
  const result = Promise.withResolvers<T>();
  const finished = new AbortController();
  const either = AbortSignal.any([signal, finished.signal]);
  const errors: unknown[] = [];
  let runningCount = 0;
  const start = (runner: Runner): void => {
    runningCount++;
    operation(runner, either).then(result.resolve, (error: unknown) => {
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
    finished.abort();
  }
}
