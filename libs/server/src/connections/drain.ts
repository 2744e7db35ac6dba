import type { Clock } from "@hearth/runtime";

/**
 * If no request arrives for this long, we assume that load balancers have stopped sending traffic
 * to this process.
 */
const QUIET_MS = 2_000;

/**
 * Matches the URLs of health probes and metric scrapes. These requests bypass the load balancer and
 * keep arriving until the process exits, so they do not count as traffic.
 */
const MONITORING = /\/(?:ready|live|metrics|grpc\.health\.v1\.Health\/\w+)(?:\?|$)/u;

/**
 * Waits for traffic to stop before a server shuts down. Load balancers take a while to notice that
 * a process is no longer ready, and keep sending requests in the meantime. A quiet period is our
 * only sign that they have stopped.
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

  /** Waits until requests stop arriving or `limitMs` has passed, whichever comes first. */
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
