import type { Clock } from "./clock.ts";

/** Limits the combined throughput of all callers that share it. */
export class RateLimit {
  readonly #bytesPerMs: number;
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Monotonic time at which the next caller may proceed. */
  #nextStartMs = -Infinity;

  /** @param bytesPerSecond - greater than 0; Infinity for no limit. */
  constructor(bytesPerSecond: number, clock: Pick<Clock, "monotonicMs" | "sleep">) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#clock = clock;
  }

  /**
   * Waits until earlier calls have had enough time to transfer their bytes at the allowed rate. The
   * first call after a pause never waits. If `signal` aborts, it rejects with the signal's reason,
   * but the bytes still count.
   */
  async take(sizeBytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const startMs = Math.max(nowMs, this.#nextStartMs);
    this.#nextStartMs = startMs + sizeBytes / this.#bytesPerMs;
    if (startMs > nowMs) await this.#clock.sleep(startMs - nowMs, signal);
  }
}
