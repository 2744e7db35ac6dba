import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";

/** Limits the number of queries that each tenant runs concurrently. */
export class RunningQueries {
  readonly #limit: number;
  readonly #countOf = new Map<string, number>();

  /** Creates a limiter that allows up to `limit` concurrent queries per tenant. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * Runs `query` and counts it against each tenant's limit until it finishes.
   *
   * @throws {ResourceExhaustedError} if any of the tenants has already reached the limit.
   */
  async run<T>(tenants: readonly string[], query: () => Promise<T>): Promise<T> {
    const busy = tenants.find((tenant) => (this.#countOf.get(tenant) ?? 0) >= this.#limit);
    if (busy !== undefined) {
      throw new ResourceExhaustedError(
        `too many concurrent queries of this tenant: limit=${this.#limit} ` +
          "(-query-frontend.max-concurrent-queries-per-tenant); retry in a moment",
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    for (const tenant of tenants) this.#countOf.set(tenant, (this.#countOf.get(tenant) ?? 0) + 1);
    try {
      return await query();
    } finally {
      for (const tenant of tenants) this.#leave(tenant);
    }
  }

  #leave(tenant: string): void {
    const left = (this.#countOf.get(tenant) ?? 0) - 1;
    if (left > 0) this.#countOf.set(tenant, left);
    else this.#countOf.delete(tenant);
  }
}
