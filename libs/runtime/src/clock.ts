/**
 * Source of time. Code takes a clock as a dependency instead of reading one, so that tests can
 * control it.
 */
export interface Clock {
  /** Wall-clock time, Unix milliseconds. May jump. */
  nowMs(): number;
  /** Wall-clock time, Unix nanoseconds with millisecond precision. May jump. */
  nowNanos(): bigint;
  /** Milliseconds since an arbitrary start, with a fraction. Never decreases. */
  monotonicMs(): number;
  /** Waits for `ms`, or rejects with the signal's reason if it aborts first. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

/** Longest delay that `setTimeout` supports, 24 days. With a longer one it fires immediately. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => Date.now(),
  // `performance` is more precise, but drifts from the wall clock when the machine is suspended or
  // its clock is set.
  nowNanos: () => BigInt(Date.now()) * 1_000_000n,
  monotonicMs: () => performance.now(),
  sleep,
};

/**
 * Replaces `setTimeout` of `node:timers/promises`, which creates an error for every aborted wait.
 * That would be expensive: nearly every deadline is aborted before it expires.
 */
function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout;
    const abort = (): void => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const wait = (restMs: number): void => {
      if (restMs > MAX_TIMER_MS) timer = setTimeout(wait, MAX_TIMER_MS, restMs - MAX_TIMER_MS);
      else timer = setTimeout(end, restMs);
    };
    const end = (): void => {
      signal?.removeEventListener("abort", abort);
      resolve();
    };
    if (signal?.aborted) {
      reject(signal.reason);
      return;
    }
    signal?.addEventListener("abort", abort, { once: true });
    wait(ms);
  });
}
