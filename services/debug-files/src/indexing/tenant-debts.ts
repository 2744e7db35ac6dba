/**
 * Shares the indexer by time. A tenant's debt is how much longer it has had the indexer than the
 * tenant who was served last, so one who arrives now has none, and nobody can save up for later.
 */
export class TenantDebts {
  readonly #debtsMs = new Map<string, number>();

  debtMs(tenant: string): number {
    return this.#debtsMs.get(tenant) ?? 0;
  }

  charge(tenant: string, ms: number): void {
    this.#debtsMs.set(tenant, this.debtMs(tenant) + ms);
  }

  /** Forgives all debts. They mean nothing once nobody is waiting. */
  clear(): void {
    this.#debtsMs.clear();
  }

  /** Returns the waiting tenant with the least debt, and forgives everybody that much. */
  next(waiting: readonly string[]): string {
    const next = waiting.reduce((a, b) => (this.debtMs(b) < this.debtMs(a) ? b : a));
    const forgivenMs = this.debtMs(next);
    for (const [tenant, debtMs] of this.#debtsMs) {
      if (debtMs > forgivenMs) this.#debtsMs.set(tenant, debtMs - forgivenMs);
      else this.#debtsMs.delete(tenant);
    }
    return next;
  }
}
