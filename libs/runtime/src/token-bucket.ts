import type { Clock } from "./clock.ts";

/** A rate limit of `ratePerSecond` on average, with bursts of up to `burst`. */
export class TokenBucket {
  readonly #settings: { readonly ratePerSecond: number; readonly burst: number };
  readonly #clock: Clock;
  /** `0 <= tokens <= burst` at `#filledAtMs`. */
  #tokens: number;
  #filledAtMs: number;

  constructor(settings: { readonly ratePerSecond: number; readonly burst: number }, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#tokens = settings.burst;
    this.#filledAtMs = clock.monotonicMs();
  }

  /** @returns false if no token is available. */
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
