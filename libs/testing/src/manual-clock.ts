import type { Clock } from "@hearth/runtime";

interface Sleeper {
  readonly wakesAtMs: number;
  readonly wake: () => void;
}

/**
 * A fake clock that moves only when the test advances it. Pending sleeps finish in the order of
 * their deadlines.
 */
export class ManualClock implements Clock {
  #elapsedMs = 0;
  #startUnixMs: number;
  readonly #sleepers = new Set<Sleeper>();
  readonly #sleepListeners = new Set<(ms: number) => void>();
  /** The duration of every sleep so far. */
  readonly slept: number[] = [];

  constructor(startUnixMs = Date.UTC(2026, 0, 1)) {
    this.#startUnixMs = startUnixMs;
  }

  nowMs(): number {
    return this.#startUnixMs + this.#elapsedMs;
  }

  nowNanos(): bigint {
    return BigInt(Math.round(this.nowMs())) * 1_000_000n;
  }

  monotonicMs(): number {
    return this.#elapsedMs;
  }

  get sleeperCount(): number {
    return this.#sleepers.size;
  }

  /** The time that remains of each pending sleep. */
  get sleepersMs(): number[] {
    return Array.from(this.#sleepers, ({ wakesAtMs }) => wakesAtMs - this.#elapsedMs);
  }

  /** Waits for the next sleep whose duration satisfies `matches`, and returns that duration. */
  nextSleepMs(matches: (ms: number) => boolean): Promise<number> {
    return new Promise((resolve) => {
      const listener = (ms: number): void => {
        if (!matches(ms)) return;
        this.#sleepListeners.delete(listener);
        resolve(ms);
      };
      this.#sleepListeners.add(listener);
    });
  }

  /** Resolves once at least one sleep is pending. */
  async whenSleeping(): Promise<void> {
    while (this.#sleepers.size === 0) await this.nextSleepMs(() => true);
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    this.slept.push(ms);
    if (signal?.aborted) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        this.#sleepers.delete(sleeper);
        reject(signal?.reason);
      };
      const wake = (): void => {
        this.#sleepers.delete(sleeper);
        signal?.removeEventListener("abort", stop);
        resolve();
      };
      const sleeper = { wakesAtMs: this.#elapsedMs + Math.max(0, ms), wake };
      this.#sleepers.add(sleeper);
      signal?.addEventListener("abort", stop, { once: true });
      for (const listener of this.#sleepListeners) listener(ms);
    });
  }

  /**
   * Advances the clock by `ms`, resolving each sleep that becomes due and letting its promise
   * callbacks run.
   */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#elapsedMs + ms;
    await settled();
    for (let next = this.#next(untilMs); next; next = this.#next(untilMs)) {
      this.#elapsedMs = Math.max(this.#elapsedMs, next.wakesAtMs);
      next.wake();
      await settled();
    }
    this.#elapsedMs = untilMs;
  }

  /** Advances the clock in one step. The tasks that wake resume only after this call returns. */
  jump(ms: number): void {
    this.#elapsedMs += ms;
    for (const { wakesAtMs, wake } of this.#sleepers) if (wakesAtMs <= this.#elapsedMs) wake();
  }

  /** Sets the wall clock forward or back. The monotonic clock and pending sleeps do not notice. */
  shiftWallClock(ms: number): void {
    this.#startUnixMs += ms;
  }

  #next(untilMs: number): Sleeper | undefined {
    let next: Sleeper | undefined;
    for (const sleeper of this.#sleepers) {
      if (sleeper.wakesAtMs <= untilMs && (!next || sleeper.wakesAtMs < next.wakesAtMs)) next = sleeper;
    }
    return next;
  }
}

/** Waits until all promises that do not depend on timers or I/O have settled. */
export function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
