/**
 * Shares something, such as a thread's time, equally among the owners (such as tenants) that wait
 * for it. An owner's virtual time is how much more it has used than the owner that was served last.
 * So one that arrives now starts at 0, and nobody can save up for later.
 *
 * Source: Goyal, Vin and Cheng, "Start-time Fair Queueing" (1996).
 */
export class VirtualTimes {
  readonly #times = new Map<string, number>();

  of(owner: string): number {
    return this.#times.get(owner) ?? 0;
  }

  /** Adds to an owner's virtual time. All costs need the same unit. */
  charge(owner: string, cost: number): void {
    if (cost > 0) this.#times.set(owner, this.of(owner) + cost);
  }

  /** Resets all virtual times. They mean nothing once nobody is waiting. */
  clear(): void {
    this.#times.clear();
  }

  /** Returns the first waiting owner with the lowest virtual time, which becomes the new 0. */
  next(waiting: Iterable<string>): string | undefined {
    let next: string | undefined;
    for (const owner of waiting) {
      if (this.of(owner) === 0) return owner;
      if (next === undefined || this.of(owner) < this.of(next)) next = owner;
    }
    if (next !== undefined) this.#rebase(this.of(next));
    return next;
  }

  #rebase(amount: number): void {
    for (const [owner, time] of this.#times) {
      if (time > amount) this.#times.set(owner, time - amount);
      else this.#times.delete(owner);
    }
  }
}
