import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import { ResourcePool } from "@hearth/runtime";
import type { ClientQuery } from "../client-query.ts";

interface RunningCall {
  readonly tenants: readonly string[];
  readonly clientQuery?: ClientQuery | undefined;
}

/** Limits the number of queries that each tenant runs concurrently, and knows their progress. */
export class RunningQueries {
  readonly #running: ResourcePool;
  readonly #watched = new Set<RunningCall>();

  constructor(limit: number) {
    this.#running = new ResourcePool({ maxPerKey: limit });
  }

  /**
   * Runs `query` and counts it against each tenant's limit until it finishes.
   *
   * @throws {ResourceExhaustedError} if any of the tenants has already reached the limit.
   */
  async run<T>({ tenants, clientQuery }: RunningCall, query: () => Promise<T>): Promise<T> {
    if (!tenants.every((tenant) => this.#running.fits(tenant, 1))) {
      throw new ResourceExhaustedError(
        `too many concurrent queries of this tenant: limit=${this.#running.maxPerKey} ` +
          "(-query-frontend.max-concurrent-queries-per-tenant); retry in a moment",
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    for (const tenant of tenants) this.#running.add(tenant, 1);
    const call = { tenants, clientQuery };
    if (clientQuery?.id) this.#watched.add(call);
    try {
      return await query();
    } finally {
      this.#watched.delete(call);
      for (const tenant of tenants) this.#running.add(tenant, -1);
    }
  }

  /** Returns the JSON form of `hearth.v1.QueryProgress`. */
  progressOf(tenants: readonly string[], id: string): ClientQuery["progress"] {
    for (const call of this.#watched)
      if (call.clientQuery?.id === id && call.tenants.join("|") === tenants.join("|"))
        return call.clientQuery.progress;
    return { readCount: 0, finishedCount: 0 };
  }
}
