import type { Clock } from "@hearth/runtime";

interface Sleeper {
  readonly wakeMs: number;
  readonly wake: () => void;
}

/** A clock that only moves when the test advances it. */
export class ManualClock implements Clock {
  #nowMs = 0;
  #sleepers: Sleeper[] = [];
  #watchers: (() => void)[] = [];
  /** The duration passed to each `sleep` call so far. */
  readonly slept: number[] = [];

  nowMs(): number {
    return this.#nowMs;
  }

  nowNanos(): bigint {
    return BigInt(Math.round(this.#nowMs * 1e6));
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    this.slept.push(ms);
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason as Error);
      const sleeper = { wakeMs: this.#nowMs + ms, wake: resolve };
      this.#sleepers.push(sleeper);
      signal?.addEventListener("abort", () => {
        this.#sleepers = this.#sleepers.filter((other) => other !== sleeper);
        reject(signal.reason as Error);
      });
      for (const watch of this.#watchers.splice(0)) watch();
    });
  }

  /** Resolves once at least one `sleep` call is pending. */
  async whenSleeping(): Promise<void> {
    while (this.#sleepers.length === 0) await new Promise<void>((resolve) => this.#watchers.push(resolve));
  }

  /**
   * Moves the clock forward and resolves any sleeps that are now due. The sleeping tasks resume
   * asynchronously, after this call returns.
   */
  advance(ms: number): void {
    this.#nowMs += ms;
    const due = this.#sleepers.filter(({ wakeMs }) => wakeMs <= this.#nowMs);
    this.#sleepers = this.#sleepers.filter(({ wakeMs }) => wakeMs > this.#nowMs);
    for (const { wake } of due) wake();
  }
}

/** A clock whose `sleep` advances the time by the requested amount instead of waiting. */
export class HastyClock extends ManualClock {
  override async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    this.slept.push(ms);
    this.advance(ms);
    // Yield to the event loop so that other pending work, including socket I/O, can run.
    await new Promise((resolve) => setImmediate(resolve));
  }
}
