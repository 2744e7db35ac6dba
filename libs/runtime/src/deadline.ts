import { DeadlineExceededError } from "@hearth/errors";

import { type Clock, runningMs, systemClock } from "./clock.ts";

/**
 * The abort reason for timers that are no longer needed. Using a shared value avoids creating an
 * error for every deadline.
 */
const DISPOSED = Symbol("disposed");

/**
 * Stalls (times in which the process could not run) extend a time limit to at most this multiple.
 * That is enough for a twentieth of a core, and it still ends the calls of a process that is
 * permanently overloaded.
 */
const MAX_EXTENSION_FACTOR = 20;

/** The deadline of each signal, on the scale of `runningMs(systemClock)`. */
const endsMs = new WeakMap<AbortSignal, number>();

/**
 * Returns a controller whose signal aborts with a `DeadlineExceededError` after `limitMs`. If
 * `parent` aborts first, the signal aborts with the parent's reason. Dispose the result when the
 * work is done, to stop the timer.
 *
 * Time in which this process could not run does not count (see `stall-meter.ts`).
 *
 * @param what - names the operation in the error message, for example `the request`.
 */
export function deadline(
  limitMs: number,
  clock: Pick<Clock, "sleep" | "stalls">,
  parent?: AbortSignal,
  what = "the request",
): AbortController & Disposable {
  const timer = new AbortController();
  const controller = new ChildController(parent, runningMs(systemClock) + limitMs, timer);
  afterRunning(limitMs, clock, timer.signal, () =>
    controller.abort(new DeadlineExceededError(`${what} took too long: limit_ms=${limitMs}`)),
  );
  return controller;
}

/**
 * Returns an `AbortController` that aborts when `parent` does. Its signal also inherits the
 * parent's deadline. Dispose the controller when the work is done.
 */
export function childController(parent: AbortSignal | undefined): AbortController & Disposable {
  return new ChildController(parent, Infinity);
}

/** Every request creates several of these, so they are a class and need no closures. */
class ChildController extends AbortController implements Disposable {
  readonly #parent: AbortSignal | undefined;
  readonly #timer: AbortController | undefined;

  constructor(parent: AbortSignal | undefined, endMs: number, timer?: AbortController) {
    super();
    this.#parent = parent;
    this.#timer = timer;
    if (parent?.aborted) this.handleEvent();
    else parent?.addEventListener("abort", this);
    endsMs.set(this.signal, Math.min(endMsOf(parent), endMs));
  }

  /** Called when the parent aborts. */
  handleEvent(): void {
    this.abort(this.#parent?.reason);
  }

  [Symbol.dispose](): void {
    this.#timer?.abort(DISPOSED);
    this.#parent?.removeEventListener("abort", this);
  }
}

/**
 * Returns the time left until the earliest {@link deadline} that applies to `signal`, or Infinity
 * if no deadline applies. The time is always measured on the real clock. Transports forward this
 * value to the processes that they call.
 */
export function remainingMs(signal: AbortSignal | undefined): number {
  return endMsOf(signal) - runningMs(systemClock);
}

/**
 * Runs `work` with a {@link deadline}. When the deadline passes, this function rejects immediately,
 * even if `work` ignores its signal.
 *
 * @param parent - if this signal aborts, we forward the abort to `work`, but still wait for `work`
 *   to finish.
 * @throws {DeadlineExceededError} if the deadline passes. The error message uses `what` as the name
 *   of the operation.
 */
export async function withTimeLimit<T>(
  { ms, what }: { readonly ms: number; readonly what: string },
  clock: Pick<Clock, "sleep">,
  work: (signal: AbortSignal) => Promise<T>,
  parent?: AbortSignal,
): Promise<T> {
  using limit = deadline(ms, clock, parent, what);
  const { signal } = limit;
  const expired = new Promise<never>((_resolve, reject) => {
    const onAbort = (): void => {
      if (!parent?.aborted) reject(signal.reason);
    };
    signal.addEventListener("abort", onAbort, { once: true });
  });
  return await Promise.race([work(signal), expired]);
}

/** Calls `onEnd` when the process has been able to run for `ms`, unless `signal` aborts first. */
function afterRunning(
  ms: number,
  clock: Pick<Clock, "sleep" | "stalls">,
  signal: AbortSignal,
  onEnd: () => void,
): void {
  const { stalls } = clock;
  const watch = stalls?.watch();
  const stop = (): void => watch?.[Symbol.dispose]();
  const endMs = (stalls?.runningMs() ?? 0) + ms;
  let sleptMs = 0;
  const sleep = (stepMs: number): void => {
    sleptMs += stepMs;
    clock.sleep(stepMs, signal).then(() => {
      const leftMs = stalls ? Math.min(endMs - stalls.runningMs(), ms * MAX_EXTENSION_FACTOR - sleptMs) : 0;
      if (leftMs >= 1) return sleep(leftMs);
      stop();
      onEnd();
    }, stop);
  };
  sleep(ms);
}

function endMsOf(signal: AbortSignal | undefined): number {
  return (signal && endsMs.get(signal)) ?? Infinity;
}
