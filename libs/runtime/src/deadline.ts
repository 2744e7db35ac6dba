import { DeadlineExceededError } from "@hearth/errors";

import type { Clock } from "./clock.ts";

/**
 * The abort reason for timers that are no longer needed. Using a shared value avoids creating an
 * error for every deadline.
 */
const DISPOSED = Symbol("disposed");

/** The deadline of each signal, as a `performance.now()` timestamp. */
const endsMs = new WeakMap<AbortSignal, number>();

/**
 * Returns a signal that aborts after `limitMs`. If `parent` aborts first, the signal aborts with
 * the parent's reason. Dispose the result when the work is done, to stop the timer.
 *
 * @param what - names the operation in the error message, for example `the request`.
 */
export function deadline(
  limitMs: number,
  clock: Pick<Clock, "sleep">,
  parent?: AbortSignal,
  what = "the request",
): { readonly signal: AbortSignal } & Disposable {
  const controller = childController(parent);
  endsMs.set(controller.signal, Math.min(endMsOf(parent), performance.now() + limitMs));
  const timer = new AbortController();
  clock.sleep(limitMs, timer.signal).then(
    () => controller.abort(new DeadlineExceededError(`${what} took too long: limit_ms=${limitMs}`)),
    () => {},
  );
  return {
    signal: controller.signal,
    [Symbol.dispose]() {
      timer.abort(DISPOSED);
      controller[Symbol.dispose]();
    },
  };
}

/**
 * Returns an `AbortController` that aborts when `parent` does. Its signal also inherits the
 * parent's deadline. Dispose the controller when the work is done.
 */
export function childController(parent: AbortSignal | undefined): AbortController & Disposable {
  const controller = new AbortController();
  const onParent = (): void => controller.abort(parent?.reason);
  if (parent?.aborted) onParent();
  else parent?.addEventListener("abort", onParent, { once: true });
  endsMs.set(controller.signal, endMsOf(parent));
  return Object.assign(controller, {
    [Symbol.dispose]: () => parent?.removeEventListener("abort", onParent),
  });
}

/**
 * Returns the time left until the earliest {@link deadline} that applies to `signal`, or Infinity
 * if no deadline applies. The time is always measured on the real clock. Transports forward this
 * value to the processes that they call.
 */
export function remainingMs(signal: AbortSignal | undefined): number {
  return endMsOf(signal) - performance.now();
}

function endMsOf(signal: AbortSignal | undefined): number {
  return (signal && endsMs.get(signal)) ?? Infinity;
}
