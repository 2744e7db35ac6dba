import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import { Ledger } from "@hearth/runtime";

/** Limits the number of queries that each tenant runs concurrently. */
export class RunningQueries {
  readonly #running: Ledger;

  /** Creates a limiter that allows up to `limit` concurrent queries per tenant. */
  constructor(limit: number) {
    this.#running = new Ledger({ ceiling: limit });
  }

  /**
   * Runs `query` and counts it against each tenant's limit until it finishes.
   *
   * @throws {ResourceExhaustedError} if any of the tenants has already reached the limit.
   */
  async run<T>(tenants: readonly string[], query: () => Promise<T>): Promise<T> {
    if (!tenants.every((tenant) => this.#running.fits(tenant, 1))) {
      throw new ResourceExhaustedError(
        `too many concurrent queries of this tenant: limit=${this.#running.ceiling} ` +
          "(-query-frontend.max-concurrent-queries-per-tenant); retry in a moment",
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    for (const tenant of tenants) this.#running.add(tenant, 1);
    try {
      return await query();
    } finally {
      for (const tenant of tenants) this.#running.add(tenant, -1);
    }
  }
}
