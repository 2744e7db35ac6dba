import type { ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { FastifyInstance } from "fastify";

import type { QueryFrontendSettings } from "./config.ts";
import { type DamagedBlock, DamagedBlocks } from "./damage/damaged-blocks.ts";
import type { DeletionClient } from "./deletions/deletion-client.ts";
import { profileDeletionService } from "./deletions/profile-deletion-service.ts";
import type { BackendClient, MetadataClient } from "./clients.ts";
import { QueryExecutor } from "./execute/query-executor.ts";
import { Merger } from "./merge/merger.ts";
import { queryFrontendMetrics } from "./metrics.ts";
import { querierService } from "./querier-service.ts";
import type { QueryFrontend } from "./query-frontend.ts";
import { registerRenderRoutes, type RenderRoutesDeps } from "./render/routes.ts";
import type { QueryLimits } from "./request/query-limits.ts";

export interface QueryFrontendServiceDeps {
  readonly metadata: MetadataClient;
  readonly deletions: DeletionClient;
  readonly backend: BackendClient;
  /** Returns the combined limits of several tenants. */
  readonly limitsFor: (tenants: readonly string[]) => QueryLimits;
  readonly resolveTenants: RenderRoutesDeps["resolveTenants"];
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Cost of opening a block, as the number of bytes that could be read in that time: two requests
 * take about 20 ms, enough to read 1 MB at 50 MB/s.
 */
export const BLOCK_COST_BYTES = 2 ** 20;

/** Answers queries. Stores nothing on disk. Closing it stops the merge threads. */
export class QueryFrontendService implements AsyncDisposable {
  readonly #frontend: QueryFrontend;
  readonly #resolveTenants: RenderRoutesDeps["resolveTenants"];
  readonly #merger: Merger;
  readonly #deletions: DeletionClient;
  readonly #damagedBlocks: DamagedBlocks;

  constructor(settings: QueryFrontendSettings, deps: QueryFrontendServiceDeps) {
    this.#resolveTenants = deps.resolveTenants;
    this.#deletions = deps.deletions;
    this.#damagedBlocks = new DamagedBlocks(deps);
    const metrics = queryFrontendMetrics(deps.registry);
    deps.registry.onScrape(() => metrics.damagedBlocks.set(this.#damagedBlocks.list().length));
    const measured = { ...deps, metrics, damagedBlocks: this.#damagedBlocks };
    this.#merger = new Merger(settings, measured);
    const plan = { ...settings, blockCostBytes: BLOCK_COST_BYTES, timeoutMs: settings.queryTimeoutMs };
    this.#frontend = {
      executor: new QueryExecutor(plan, measured),
      merger: this.#merger,
      metadata: deps.metadata,
      limitsFor: deps.limitsFor,
      clock: deps.clock,
      settings,
    };
  }

  /** Query API over Connect and gRPC. */
  get services(): readonly ServiceRegistration[] {
    return [querierService(this.#frontend)];
  }

  /** API for deleting profiles on request. */
  get operatorServices(): readonly ServiceRegistration[] {
    return [profileDeletionService(this.#deletions)];
  }

  /** Returns the blocks that queries could not read recently, for operators. */
  damagedBlocks(): readonly DamagedBlock[] {
    return this.#damagedBlocks.list();
  }

  /** Adds the HTTP query API for older clients. */
  registerRoutes(app: FastifyInstance): void {
    registerRenderRoutes(app, { frontend: this.#frontend, resolveTenants: this.#resolveTenants });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#merger[Symbol.asyncDispose]();
  }
}
