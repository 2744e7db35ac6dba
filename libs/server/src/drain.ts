import type { Clock } from "@hearth/runtime";

/** Time without requests after which load balancers are assumed to have turned elsewhere. */
const QUIET_MS = 2_000;

/** Probes and scrapes go to each process directly, and continue until it has exited. */
const MONITORING = /\/(?:ready|live|metrics|grpc\.health\.v1\.Health\/\w+)(?:\?|$)/u;

/**
 * Load balancers take a while to notice that a process is no longer ready. The only sign that they
 * have is that requests stop arriving.
 */
export class Drain {
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  #lastRequestMs = -Infinity;
  #hasBegun = false;

  constructor(clock: Pick<Clock, "monotonicMs" | "sleep">) {
    this.#clock = clock;
  }

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  noteRequest(url: string): void {
    if (!MONITORING.test(url)) this.#lastRequestMs = this.#clock.monotonicMs();
  }

  /** Waits until requests have stopped arriving, but at most for `limitMs`. */
  async untilQuiet(limitMs: number): Promise<void> {
    this.#hasBegun = true;
    const endMs = this.#clock.monotonicMs() + limitMs;
    for (;;) {
      const waitMs = Math.min(endMs, this.#lastRequestMs + QUIET_MS) - this.#clock.monotonicMs();
      if (waitMs <= 0) return;
      await this.#clock.sleep(waitMs);
    }
  }
}
