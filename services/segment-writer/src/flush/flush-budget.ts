import { HOUR_MS } from "@hearth/runtime/time-units";

/** The number of segments that may be flushed in quick succession after a quiet period. */
const BURST = 4;
/**
 * Segments that are full or due are flushed regardless of the budget. They overdraw it by at most
 * this many flushes, so that early flushes resume soon after a peak.
 */
const MAX_OVERDRAFT = 12;

/**
 * A token bucket that decides when a writer may flush a segment early. Every segment of every shard
 * counts, whatever the reason for its flush, so early flushes only use what regular flushes leave
 * over.
 */
export class FlushBudget {
  /** The time in which one flush is added to the budget. It is Infinity if there is no budget. */
  readonly #intervalMs: number;
  /** The time at which the budget will be full again. */
  #refilledAtMs = -Infinity;

  constructor(flushesPerHour: number) {
    this.#intervalMs = HOUR_MS / flushesPerHour;
  }

  /** The time from which the budget allows an early flush. It may lie in the past. */
  get earlyFlushAtMs(): number {
    return this.#intervalMs === Infinity ? Infinity : this.#refilledAtMs - (BURST - 1) * this.#intervalMs;
  }

  spend(nowMs: number): void {
    const refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + this.#intervalMs;
    this.#refilledAtMs = Math.min(refilledAtMs, nowMs + (BURST + MAX_OVERDRAFT) * this.#intervalMs);
  }
}
