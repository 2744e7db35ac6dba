import type { Clock } from "@hearth/runtime";

import type { World } from "./world.ts";

/**
 * A simulated clock whose wall-clock time is subject to offset, drift and jumps. Its monotonic time
 * is always accurate.
 */
export class SkewedClock implements Clock {
  readonly #world: World;
  /** The drift rate. For example, 0.01 means that the clock runs 1% fast. */
  #drift: number;
  #setMs: number;
  #aheadMs: number;

  constructor(world: World, wrong: { aheadMs: number; drift: number }) {
    this.#world = world;
    this.#drift = wrong.drift;
    this.#aheadMs = wrong.aheadMs;
    this.#setMs = world.queue.nowMs;
  }

  /** How far the clock is ahead of the true time. The value is negative if the clock is behind. */
  get aheadMs(): number {
    return this.#aheadMs + (this.#world.queue.nowMs - this.#setMs) * this.#drift;
  }

  /**
   * Makes the clock jump to `aheadMs` ahead of the true time, and optionally changes its drift
   * rate.
   */
  set(aheadMs: number, drift = this.#drift): void {
    this.#aheadMs = aheadMs;
    this.#drift = drift;
    this.#setMs = this.#world.queue.nowMs;
  }

  nowMs(): number {
    return Math.floor(this.#world.trueMs + this.aheadMs);
  }

  nowNanos(): bigint {
    return BigInt(this.nowMs()) * 1_000_000n;
  }

  monotonicMs(): number {
    return this.#world.queue.nowMs;
  }

  sleep(): Promise<void> {
    throw new Error("the simulated clock cannot sleep");
  }
}
