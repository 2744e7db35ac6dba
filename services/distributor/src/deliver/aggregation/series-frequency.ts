import { ExpiringMap } from "../../admit/expiring-map.ts";

/**
 * The maximum number of series keys to remember. Evicting a key is harmless: the next profile of
 * that series is simply sent without aggregation.
 */
const MAX_KEYS = 100_000;

/**
 * Tracks how often each series is pushed. Only frequent series are aggregated, so that infrequent
 * series are not needlessly delayed by the aggregation period.
 */
export class SeriesFrequency {
  readonly #lastArrivalMs = new ExpiringMap<string, number>(MAX_KEYS);
  #longestPeriodMs = 0;

  /**
   * Records that a profile has arrived for `key`, and returns whether the previous profile for that
   * key arrived within the last `periodMs`.
   */
  isFrequent(key: string, nowMs: number, periodMs: number): boolean {
    this.#longestPeriodMs = Math.max(this.#longestPeriodMs, periodMs);
    this.#lastArrivalMs.expire(nowMs, this.#longestPeriodMs);
    const previousMs = this.#lastArrivalMs.get(key);
    this.#lastArrivalMs.set(key, nowMs);
    return previousMs !== undefined && nowMs - previousMs <= periodMs;
  }
}
