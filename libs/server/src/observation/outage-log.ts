import { Code } from "@connectrpc/connect";
import { TokenBucket, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { RequestObserver } from "./observed-requests.ts";

/** An outage fails every request, so the log gets only a sample. */
const LOG_BUDGET = { ratePerSecond: 0.2, burst: 10 };
const REPEAT_AFTER_MS = 10_000;

/**
 * Wraps an observer so that `unavailable` responses are logged, whichever route or protocol sent
 * them. An operator who hears of a 503 can then find its reason in the log.
 */
export function loggingOutages(
  inner: RequestObserver | undefined,
  { logger, clock }: { readonly logger: Pick<Logger, "warn">; readonly clock: Clock },
): RequestObserver {
  const budget = new TokenBucket(LOG_BUDGET, clock);
  let last = { problem: "", atMs: -Infinity };
  let skipped = 0;
  const log = (path: string, problem: string): void => {
    const atMs = clock.monotonicMs();
    const isRepeat = problem === last.problem && atMs - last.atMs < REPEAT_AFTER_MS;
    if (isRepeat || !budget.tryTake()) return void skipped++;
    logger.warn("a request failed with 503", { path, problem, ...(skipped > 0 && { skipped }) });
    last = { problem, atMs };
    skipped = 0;
  };
  return (request, path) => {
    const end = inner?.(request, path);
    // Don't log readiness probes. Their response has the reason, and they fail during every start.
    if (path === "/ready") return end;
    return (failure) => {
      end?.(failure);
      if (failure?.code === Code.Unavailable) log(path, failure.message);
    };
  };
}
