import type { QueryLimits } from "@hearth/limits";
import type { ServiceRegistration } from "@hearth/rpc";
import { type Clock, TaskGroup } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { TenantDeletions } from "@hearth/tenant-store";
import type { MemoryPool, TaskThreads, Threads } from "@hearth/worker-pool";
import type { FastifyInstance } from "fastify";

import { ApplicationCache } from "./application-cache.ts";
import { AsyncQueries, type AsyncQueriesDeps } from "./async/async-queries.ts";
import type { QueryFrontendSettings } from "./config.ts";
import { type CorruptBlock, CorruptBlocks } from "./corruption/corrupt-blocks.ts";
import { type RepairDeps, withRepairs } from "./corruption/repairs.ts";
import type { MetadataClient } from "./clients.ts";
import { PartialResults } from "./partial-results.ts";
import { QueryExecutor } from "./execute/query-executor.ts";
import { Merger } from "./merge/merger.ts";
import { queryFrontendMetrics } from "./metrics.ts";
import { QueryCounter } from "./query-counter.ts";
import type { QueryFrontend } from "./query-frontend.ts";
import { type QueryAddon, queryServices } from "./query-services.ts";
import { registerRenderRoutes } from "./http/routes.ts";
import { warmUp, type WarmUpDeps } from "./warm-up.ts";

export interface QueryFrontendServiceDeps extends AsyncQueriesDeps, RepairDeps {
  readonly metadata: MetadataClient;
  readonly memory?: MemoryPool | undefined;
  readonly tenantDeletions: TenantDeletions;
  /** The threads of a query backend in the same process, which then run the short merges. */
  readonly queryThreads?: TaskThreads | undefined;
  readonly addon?: QueryAddon;
  readonly debugInfoState: QueryFrontend["debugInfoState"];
  readonly tenantSetting: QueryFrontend["tenantSetting"];
  /** Returns the limits for a query that spans the given tenants. */
  readonly limitsFor: (tenants: readonly string[]) => QueryLimits;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * The fixed cost of opening a block, expressed as an equivalent number of bytes read. A backend
 * requests all its blocks at once, so this is CPU time and not a round trip. A higher cost would
 * only split a query into more reads, whose results must then be merged.
 */
export const BLOCK_COST_BYTES = 2 ** 15;

/**
 * The query frontend, which serves the query API. It keeps no state on disk. Dispose of it to stop
 * its merge threads.
 */
export class QueryFrontendService implements AsyncDisposable {
  readonly #frontend: QueryFrontend;
  readonly #merger: Merger;
  readonly #asyncQueries: AsyncQueries | undefined;
  readonly #addon: QueryAddon | undefined;
  readonly #tenantDeletions: TenantDeletions;
  readonly #corruptBlocks: CorruptBlocks;
  readonly #tasks: TaskGroup;

  constructor(settings: QueryFrontendSettings, deps: QueryFrontendServiceDeps) {
    this.#addon = deps.addon;
    this.#tenantDeletions = deps.tenantDeletions;
    this.#corruptBlocks = new CorruptBlocks(deps);
    const metrics = queryFrontendMetrics(deps.registry);
    deps.registry.onScrape(() => metrics.corruptBlocks.set(this.#corruptBlocks.list().length));
    const partialResults = new PartialResults(settings.maxPartialResultsBytes);
    this.#tasks = new TaskGroup((name, error) => deps.logger.warn("background task failed", { name, error }));
    const backend = withRepairs(deps, this.#tasks);
    const measured = { ...deps, backend, metrics, partialResults, corruptBlocks: this.#corruptBlocks };
    this.#merger = new Merger(settings, measured);
    const plan = { ...settings, blockCostBytes: BLOCK_COST_BYTES, timeoutMs: settings.queryTimeoutMs };
    this.#frontend = {
      executor: new QueryExecutor(plan, { ...measured, merger: this.#merger }),
      merger: this.#merger,
      applications: new ApplicationCache(deps.clock),
      counter: new QueryCounter(measured),
      metadata: deps.metadata,
      debugInfoState: deps.debugInfoState,
      tenantSetting: deps.tenantSetting,
      limitsFor: deps.limitsFor,
      clock: deps.clock,
      settings,
    };
    if (settings.asyncQueriesEnabled) this.#asyncQueries = new AsyncQueries(this.#frontend, deps);
  }

  /** The merge threads, which other services may use until this service is disposed of. */
  get threads(): Threads {
    return this.#merger.threads;
  }

  /** Starts the background tasks. */
  start(): void {
    this.#tenantDeletions.register("corruptBlocks", ({ tenant }) => this.#corruptBlocks.forget(tenant));
    this.#tenantDeletions.register("applications", ({ tenant }) =>
      this.#frontend.applications?.forget(tenant),
    );
    this.#tasks.spawn("corrupt blocks", (stop) => this.#corruptBlocks.recheckUntil(stop));
    this.#asyncQueries?.start();
  }

  /** Warms up the query path with some background queries, as soon as there are profiles. */
  warmUp(deps: WarmUpDeps): void {
    this.#tasks.spawn("warm-up", (stop) => warmUp(this.#frontend, deps, stop));
  }

  /** The RPC services that provide the query API over Connect and gRPC. */
  get services(): readonly ServiceRegistration[] {
    return queryServices(this.#frontend, this.#asyncQueries, this.#addon);
  }

  /** Returns the blocks that queries have recently failed to read, for display to operators. */
  corruptBlocks(): readonly CorruptBlock[] {
    return this.#corruptBlocks.list();
  }

  /** Adds the HTTP query API for older clients. */
  registerRoutes(app: FastifyInstance): void {
    registerRenderRoutes(app, this.#frontend, this.#addon?.routes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#asyncQueries?.[Symbol.asyncDispose]();
    await this.#tasks.stop();
    await this.#merger[Symbol.asyncDispose]();
  }
}
