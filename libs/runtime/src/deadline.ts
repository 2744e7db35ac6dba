import { DeadlineExceededError } from "@hearth/errors";

import type { Clock } from "./clock.ts";

/**
 * Abort reason for timers that are no longer needed. Sharing one avoids creating an error per
 * deadline.
 */
const DISPOSED = Symbol("disposed");

/** When signals will abort at the latest, in the time of `performance.now()`. */
const endsMs = new WeakMap<AbortSignal, number>();

/**
 * Returns a signal that aborts after `limitMs`, or when `parent` aborts, with the same reason.
 * Dispose the result when the work is done, to stop the timer.
 *
 * @param what - subject of the error message, such as `the request`.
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
 * Returns a controller whose signal also aborts with `parent`, and has the same deadline. Dispose
 * it when the work is done.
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
 * Returns the real time until the earliest {@link deadline} behind a signal, or Infinity if there
 * is none. Transports pass it on to the processes that they call.
 */
export function remainingMs(signal: AbortSignal | undefined): number {
  return endMsOf(signal) - performance.now();
}

function endMsOf(signal: AbortSignal | undefined): number {
  return (signal && endsMs.get(signal)) ?? Infinity;
}
