/**
 * Shares something, such as a thread's time, equally among the fairness keys (usually tenants) that
 * wait for it. A key's virtual time is how much more it has used than the key that was served last.
 * So one that arrives now starts at 0, and nobody can save up for later.
 *
 * Source: Goyal, Vin and Cheng, "Start-time Fair Queueing" (1996).
 */
export class VirtualTimes {
  readonly #times = new Map<string, number>();

  of(key: string): number {
    return this.#times.get(key) ?? 0;
  }

  /** Adds to a key's virtual time. All costs need the same unit. */
  charge(key: string, cost: number): void {
    if (cost > 0) this.#times.set(key, this.of(key) + cost);
  }

  /** Resets all virtual times. They mean nothing once nobody is waiting. */
  clear(): void {
    this.#times.clear();
  }

  /** Returns the first waiting key with the lowest virtual time, which becomes the new 0. */
  next(waiting: Iterable<string>): string | undefined {
    let next: string | undefined;
    for (const key of waiting) {
      if (this.of(key) === 0) return key;
      if (next === undefined || this.of(key) < this.of(next)) next = key;
    }
    if (next !== undefined) this.#rebase(this.of(next));
    return next;
  }

  #rebase(amount: number): void {
    for (const [key, time] of this.#times) {
      if (time > amount) this.#times.set(key, time - amount);
      else this.#times.delete(key);
    }
  }
}
