import { ResourcePool } from "@hearth/runtime";

/** One request can make several tasks, so fair shares are computed from at least this total. */
const MIN_SHARED_CAPACITY = 16;

/**
 * Limits the number of outstanding tasks without letting one fairness key (usually a tenant) lock
 * out all others. Any task is admitted until the total reaches `size`. Beyond that, only keys below
 * their fair share (an equal part of `size`) are admitted, up to a hard limit of twice `size`.
 */
export class FairShareLimiter {
  readonly #size: number;
  readonly #tasks: ResourcePool;

  constructor(size: number) {
    this.#size = size;
    this.#tasks = new ResourcePool({ capacity: Math.max(size, MIN_SHARED_CAPACITY) });
  }

  /** The total number of tasks across all fairness keys. */
  get count(): number {
    return this.#tasks.total;
  }

  /**
   * Returns whether `fairnessKey` may add another task. Pass an empty string for shared work that
   * belongs to no single tenant.
   */
  hasCapacityFor(fairnessKey: string): boolean {
    if (this.count < this.#size) return true;
    const isBelowFairShare =
      fairnessKey !== "" && this.#tasks.usedBy(fairnessKey) < this.#tasks.fairShare(fairnessKey);
    return isBelowFairShare && this.count < 2 * this.#size;
  }

  enter(fairnessKey: string): void {
    this.#tasks.add(fairnessKey, 1);
  }

  leave(fairnessKey: string): void {
    this.#tasks.add(fairnessKey, -1);
  }
}
