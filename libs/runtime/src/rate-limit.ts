import type { Clock } from "./clock.ts";

/** A rate limiter that caps the combined throughput of all its callers. */
export class RateLimit {
  readonly #bytesPerMs: number;
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Monotonic time at which the next caller may proceed. */
  #nextStartMs = -Infinity;

  /**
   * Creates a limiter that allows `bytesPerSecond`, which must be greater than 0. Pass Infinity to
   * disable the limit.
   */
  constructor(bytesPerSecond: number, clock: Pick<Clock, "monotonicMs" | "sleep">) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#clock = clock;
  }

  /**
   * Reserves bandwidth for `sizeBytes`, and waits until earlier callers have had time to transfer
   * their bytes at the allowed rate. The first call after an idle period never waits. If `signal`
   * aborts, the call rejects with the abort reason, but its bytes still count against the limit.
   */
  async take(sizeBytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const startMs = Math.max(nowMs, this.#nextStartMs);
    this.#nextStartMs = startMs + sizeBytes / this.#bytesPerMs;
    if (startMs > nowMs) await this.#clock.sleep(startMs - nowMs, signal);
  }
}
