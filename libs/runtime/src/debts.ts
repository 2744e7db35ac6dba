/**
 * Shares something, such as a thread's time, equally among the owners that wait for it. An owner's
 * debt is how much more it has used than the owner that was served last. So one that arrives now
 * has none, and nobody can save up for later.
 *
 * Source: Goyal, Vin and Cheng, "Start-time Fair Queueing" (1996).
 */
export class Debts {
  readonly #debts = new Map<string, number>();

  of(owner: string): number {
    return this.#debts.get(owner) ?? 0;
  }

  /** Adds to an owner's debt. All costs need the same unit. */
  charge(owner: string, cost: number): void {
    if (cost > 0) this.#debts.set(owner, this.of(owner) + cost);
  }

  /** Forgives all debts. They mean nothing once nobody is waiting. */
  clear(): void {
    this.#debts.clear();
  }

  /** Returns the first waiting owner with the least debt, and forgives everybody that much. */
  next(waiting: Iterable<string>): string | undefined {
    let next: string | undefined;
    for (const owner of waiting) {
      if (this.of(owner) === 0) return owner;
      if (next === undefined || this.of(owner) < this.of(next)) next = owner;
    }
    if (next !== undefined) this.#forgive(this.of(next));
    return next;
  }

  #forgive(amount: number): void {
    for (const [owner, debt] of this.#debts) {
      if (debt > amount) this.#debts.set(owner, debt - amount);
      else this.#debts.delete(owner);
    }
  }
}
