import { systemStalls, type Stalls } from "./stall-meter.ts";

/**
 * A source of time. Code takes a `Clock` as a dependency instead of reading the system time
 * directly, so that tests can control time.
 */
export interface Clock {
  /** Returns the wall-clock time in Unix milliseconds. The value may jump forward or backward. */
  nowMs(): number;
  /**
   * Returns the wall-clock time in Unix nanoseconds, with millisecond precision. The value may jump
   * forward or backward.
   */
  nowNanos(): bigint;
  /**
   * Returns the fractional milliseconds elapsed since an arbitrary point in time. The value never
   * decreases.
   */
  monotonicMs(): number;
  /** Waits for `ms` milliseconds, or rejects with the abort reason if `signal` aborts first. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Measures stalls: times when the process had work but could not run. Absent in simulations. */
  readonly stalls?: Stalls;
}

/**
 * The longest delay that `setTimeout` supports (over 24 days). A timer with a longer delay fires
 * immediately.
 */
export const MAX_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => Date.now(),
  // `performance.now()` would be more precise than `Date.now()`, but it drifts from the wall clock
  // when the machine is suspended or its clock is adjusted.
  nowNanos: () => BigInt(Date.now()) * 1_000_000n,
  monotonicMs: () => performance.now(),
  sleep,
  stalls: systemStalls,
};

/**
 * Returns the monotonic time without the process's stalls. Time limits run on this scale, so use it
 * to work out how much of a limit is left. Stalls are measured only while a `deadline` is pending.
 */
export function runningMs(clock: Pick<Clock, "monotonicMs" | "stalls">): number {
  return clock.stalls?.runningMs() ?? clock.monotonicMs();
}

/** Waits on the system's clock without keeping the process alive. It is meant for tidying up. */
export function sleepInBackground(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, Math.min(ms, MAX_TIMER_MS)).unref());
}

/** A sleep that can be cut short. */
export class Sleeper {
  readonly #clock: Clock;
  #current: AbortController | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Resolves after `ms`, or earlier if {@link wake} is called. Only one sleep may be in progress at
   * a time.
   */
  async sleep(ms: number): Promise<void> {
    const current = (this.#current = new AbortController());
    try {
      await this.#clock.sleep(ms, current.signal);
    } catch (error) {
      if (!current.signal.aborted) throw error;
    }
  }

  /** Ends the current sleep, if any. */
  wake(): void {
    this.#current?.abort();
  }
}

/**
 * Waits for `ms` milliseconds unless `signal` aborts first. We avoid `setTimeout` from
 * `node:timers/promises` because it creates an error for every aborted wait. That would be
 * expensive, since nearly every deadline timer is aborted before it fires.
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
