import { CanceledError } from "@hearth/errors";
import { outcomeOf } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { MetricRegistry } from "@hearth/telemetry";
import { fairnessKeyOf } from "@hearth/tenancy";

import type { QueryFrontendMetrics } from "./metrics.ts";

interface QueryCounterDeps {
  readonly metrics: Pick<QueryFrontendMetrics, "queries" | "querySeconds">;
  readonly registry: Pick<MetricRegistry, "existingTenantLabel">;
  readonly clock: Clock;
}

/**
 * Counts queries by tenant and status. The request metrics have no tenant, and cannot tell a failed
 * gRPC call from a successful one, because both have the HTTP status 200.
 */
export class QueryCounter {
  readonly #deps: QueryCounterDeps;
  #nextQuery: AbortController | undefined;
  #runningCount = 0;

  constructor(deps: QueryCounterDeps) {
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#runningCount === 0;
  }

  /** This signal aborts when the next query begins, so that warm-up queries can give way to it. */
  get nextQuery(): AbortSignal {
    return (this.#nextQuery ??= new AbortController()).signal;
  }

  /** Runs `query`, counts it when it has ended, and passes its result or its error on. */
  async count<T>(tenants: readonly string[], query: () => Promise<T>): Promise<T> {
    const { metrics, registry, clock } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#nextQuery?.abort(new CanceledError("a client has sent a query"));
    this.#nextQuery = undefined;
    this.#runningCount++;
    let status = "success";
    try {
      return await query();
    } catch (error) {
      status = outcomeOf(error);
      throw error;
    } finally {
      this.#runningCount--;
      // A query may name an invented tenant, which must not add a value to the metric label
      // `tenant`, so it counts as `other`. A real tenant has its own value by now if the query has
      // found any of its blocks.
      const tenant = registry.existingTenantLabel(fairnessKeyOf(tenants));
      metrics.queries.inc({ tenant, status });
      metrics.querySeconds.inc({ tenant }, (clock.monotonicMs() - startMs) / 1000);
    }
  }
}
