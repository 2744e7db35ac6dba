import { scaledLimit, RecentMap } from "@hearth/runtime";

/**
 * The memory for series keys. Evicting a key is harmless: the next profile of that series is simply
 * sent without aggregation.
 */
const MEMORY_BYTES = 64 * 2 ** 20;

/**
 * Tracks how often each series is pushed. Only frequent series are aggregated, so that infrequent
 * series are not needlessly delayed by the aggregation period.
 */
export class SeriesFrequency {
  readonly #lastArrivalMs = new RecentMap<string, number>(scaledLimit(MEMORY_BYTES));
  #longestPeriodMs = 0;

  /**
   * Records that a profile has arrived for `key`, and returns whether the previous profile for that
   * key arrived within the last `periodMs`.
   */
  isFrequent(key: string, nowMs: number, periodMs: number): boolean {
    this.#longestPeriodMs = Math.max(this.#longestPeriodMs, periodMs);
    this.#lastArrivalMs.expire(nowMs, this.#longestPeriodMs);
    const previousMs = this.#lastArrivalMs.peek(key);
    this.#lastArrivalMs.set(key, nowMs, 8);
    return previousMs !== undefined && nowMs - previousMs <= periodMs;
  }
}
