/**
 * Once an {@link OwnerRoom} has reached its normal capacity, an owner may add a task only if it has
 * fewer than this many tasks outstanding.
 */
const FAIR_SHARE = 16;

/**
 * Limits the number of outstanding tasks without letting one owner, such as a tenant, lock out all
 * others. Any task is admitted until the total reaches `size`. Beyond that, only owners with fewer
 * than {@link FAIR_SHARE} tasks are admitted, up to a hard limit of twice `size`.
 */
export class OwnerRoom {
  readonly #size: number;
  readonly #countOf = new Map<string, number>();
  #count = 0;

  constructor(size: number) {
    this.#size = size;
  }

  /** The total number of tasks across all owners. */
  get count(): number {
    return this.#count;
  }

  /**
   * Returns whether `owner` may add another task. Pass an empty string for shared work that has no
   * single owner.
   */
  hasPlaceFor(owner: string): boolean {
    if (this.#count < this.#size) return true;
    const isModest = owner !== "" && (this.#countOf.get(owner) ?? 0) < FAIR_SHARE;
    return isModest && this.#count < 2 * this.#size;
  }

  enter(owner: string): void {
    this.#count++;
    this.#countOf.set(owner, (this.#countOf.get(owner) ?? 0) + 1);
  }

  leave(owner: string): void {
    this.#count--;
    const left = this.#countOf.get(owner)! - 1;
    if (left > 0) this.#countOf.set(owner, left);
    else this.#countOf.delete(owner);
  }
}
