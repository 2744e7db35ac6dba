import type { Clock } from "./clock.ts";

/**
 * A rate limiter that allows `ratePerSecond` operations per second on average, in bursts of up to
 * `burst` operations.
 */
export class TokenBucket {
  readonly #settings: { readonly ratePerSecond: number; readonly burst: number };
  readonly #clock: Clock;
  /**
   * The number of tokens available as of `#filledAtMs`. It is always between 0 and `burst`,
   * inclusive.
   */
  #tokens: number;
  #filledAtMs: number;

  constructor(settings: { readonly ratePerSecond: number; readonly burst: number }, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#tokens = settings.burst;
    this.#filledAtMs = clock.monotonicMs();
  }

  /** Takes one token and returns true, or returns false if no token is available. */
  tryTake(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const earned = ((nowMs - this.#filledAtMs) / 1000) * this.#settings.ratePerSecond;
    this.#tokens = Math.min(this.#settings.burst, this.#tokens + earned);
    this.#filledAtMs = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }
}
