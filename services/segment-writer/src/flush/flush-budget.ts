import { HOUR_MS } from "@hearth/runtime/time-units";

/** The number of segments that may be flushed in quick succession after a quiet period. */
const BURST = 4;
/**
 * Segments that are full or due are flushed regardless of the budget. We remember only this many
 * flushes of debt, so that early flushes resume soon after a peak.
 */
const MAX_OWED = 12;

/**
 * Decides when a writer can afford to flush a segment early. Every segment of every shard counts,
 * whatever the reason for its flush, so early flushes only use what regular flushes leave over.
 */
export class FlushBudget {
  /** The time in which the budget earns one flush. It is Infinity if there is no budget. */
  readonly #intervalMs: number;
  /** The time at which the budget will have earned back all flushes so far. */
  #paidAtMs = -Infinity;

  constructor(flushesPerHour: number) {
    this.#intervalMs = HOUR_MS / flushesPerHour;
  }

  /** The time from which the budget has a flush to spare. It may lie in the past. */
  get spareAtMs(): number {
    return this.#intervalMs === Infinity ? Infinity : this.#paidAtMs - (BURST - 1) * this.#intervalMs;
  }

  spend(nowMs: number): void {
    const paidAtMs = Math.max(this.#paidAtMs, nowMs) + this.#intervalMs;
    this.#paidAtMs = Math.min(paidAtMs, nowMs + (BURST + MAX_OWED) * this.#intervalMs);
  }
}
