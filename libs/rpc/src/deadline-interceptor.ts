import type { Interceptor } from "@connectrpc/connect";
import { deadline, systemClock } from "@hearth/runtime";

import { abortReason } from "./abort-reason.ts";

/**
 * Returns an interceptor that ends a unary call after `maxDurationMs`, or earlier if the client's
 * deadline passes or the client disconnects. It aborts the handler's signal with a `DomainError`
 * and stops waiting for the handler, so the client gets a timely response even if the handler
 * ignores the signal. Streaming calls have no time limit.
 */
export function deadlineInterceptor(maxDurationMs: number): Interceptor {
  return (next) => async (request) => {
    if (request.stream) return next(request);
    using limit = deadline(maxDurationMs, systemClock);
    const { signal } = limit;
    const { promise: aborted, reject } = Promise.withResolvers<never>();
    signal.addEventListener("abort", () => reject(signal.reason));
    // Convert the abort reason: it may be a `ConnectError`, and handlers expect a `DomainError`.
    const onCallerAbort = (): void => limit.abort(abortReason(request.signal));
    if (request.signal.aborted) onCallerAbort();
    else request.signal.addEventListener("abort", onCallerAbort);
    try {
      return await Promise.race([next({ ...request, signal }), aborted]);
    } finally {
      request.signal.removeEventListener("abort", onCallerAbort);
    }
  };
}
