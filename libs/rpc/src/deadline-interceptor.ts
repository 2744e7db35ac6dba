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
    using caller = withDomainReason(request.signal);
    using limit = deadline(maxDurationMs, systemClock, caller.signal);
    return await Promise.race([next({ ...request, signal: limit.signal }), rejectionOf(limit.signal)]);
  };
}

/**
 * Returns a signal that aborts when `signal` does, but converts the abort reason from a Connect
 * error to a `DomainError`.
 */
function withDomainReason(signal: AbortSignal): { signal: AbortSignal } & Disposable {
  const controller = new AbortController();
  const onAbort = (): void => controller.abort(abortReason(signal));
  if (signal.aborted) onAbort();
  else signal.addEventListener("abort", onAbort, { once: true });
  return {
    signal: controller.signal,
    [Symbol.dispose]: () => signal.removeEventListener("abort", onAbort),
  };
}

function rejectionOf(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const onAbort = (): void => reject(abortReason(signal));
    if (signal.aborted) onAbort();
    else signal.addEventListener("abort", onAbort, { once: true });
  });
}
