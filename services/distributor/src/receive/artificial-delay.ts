import type { LimitsSource } from "@hearth/limits";
import type { Clock, Random } from "@hearth/runtime";

export interface ArtificialDelayDeps {
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly random: Random;
  /** A signal that aborts when the server shuts down, cutting all delays short. */
  readonly stopping: AbortSignal;
}

/** A successful response that may be delayed. */
export interface DelayedResponse {
  readonly tenant: string;
  /** The time at which the request was received, on the monotonic clock. */
  readonly startMs: number;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
  readonly setHeader: (name: string, value: string) => void;
}

/** Delays responses per tenant, which slows down clients that send one request at a time. */
export class ArtificialDelay {
  readonly #deps: ArtificialDelayDeps;

  constructor(deps: ArtificialDelayDeps) {
    this.#deps = deps;
  }

  /** Returns the value for {@link DelayedResponse.startMs}. Call it when the request arrives. */
  start(): number {
    return this.#deps.clock.monotonicMs();
  }

  /**
   * Waits for the remainder of the tenant's artificial delay, and reports the wait in the
   * `Server-Timing` header. Await this before sending a successful response.
   */
  async wait({ tenant, startMs, signal, setHeader }: DelayedResponse): Promise<void> {
    const { limits, clock, random, stopping } = this.#deps;
    const { ingestionArtificialDelayMs: targetMs } = limits.limitsFor(tenant);
    if (targetMs === 0) return;
    const elapsedMs = clock.monotonicMs() - startMs;
    const delayMs = remainingDelayMs({ targetMs, elapsedMs, randomUnit: random.next() });
    if (delayMs === 0) return;
    setHeader("Server-Timing", `artificial_delay;dur=${delayMs}`);
    const ended = AbortSignal.any([signal, stopping]);
    try {
      await clock.sleep(delayMs, ended);
    } catch (error) {
      if (!ended.aborted) throw error;
    }
  }
}

/**
 * Returns how much longer a response must be delayed, in whole milliseconds. The target delay is
 * jittered by up to 10%, so that clients do not synchronize.
 *
 * @param delay.randomUnit - a uniform random number in `[0, 1)`.
 */
export function remainingDelayMs(delay: { targetMs: number; elapsedMs: number; randomUnit: number }): number {
  const variedMs = delay.targetMs * (0.9 + 0.2 * delay.randomUnit);
  return Math.max(0, Math.round(variedMs - delay.elapsedMs));
}
