import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import type { BucketSource } from "@hearth/object-store";
import {
  QueryBackendService as QueryBackendRpc,
  type InvokeRequest,
  type InvokeResponse,
} from "@hearth/proto/hearth/query/v1";
import { implement, timeLimitMs, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import { type MemoryPool, FairShareLimiter, type TaskThreads } from "@hearth/worker-pool";
import { fairnessKeyOf } from "@hearth/tenancy";
import type { QueryBackendSettings } from "./config.ts";
import { countSymbolization, queryBackendMetrics, type QueryBackendMetrics } from "./metrics.ts";
import { StallDetector } from "./stall-detector.ts";
import { QueryWorkers } from "./worker/query-workers.ts";

export interface QueryBackendServiceDeps {
  readonly registry: MetricRegistry;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly bucket: BucketSource;
  readonly memory?: MemoryPool | undefined;
}

/**
 * The query backend, which executes queries against blocks. It is stateless apart from a cache of
 * immutable block sections.
 */
export class QueryBackendService implements AsyncDisposable {
  readonly #settings: QueryBackendSettings;
  readonly #clock: Clock;
  readonly #metrics: QueryBackendMetrics;
  readonly #workers: QueryWorkers;
  readonly #running: FairShareLimiter;
  /**
   * Watches for stalled reads of a remote bucket, which pass through the main thread. It is
   * undefined for a local folder, which the workers read themselves.
   */
  readonly #reads: StallDetector | undefined;

  constructor(settings: QueryBackendSettings, deps: QueryBackendServiceDeps) {
    this.#running = new FairShareLimiter(settings.maxConcurrentLeaves);
    this.#settings = settings;
    this.#clock = deps.clock;
    this.#metrics = queryBackendMetrics(deps.registry);
    this.#reads = "store" in deps.bucket ? new StallDetector(deps.bucket.store, deps.clock) : undefined;
    this.#workers = new QueryWorkers(
      {
        bucket: this.#reads ? { store: this.#reads } : deps.bucket,
        cacheBytes: settings.cacheBytes,
        workingBytes: settings.workingBytes,
        resolveTimeoutMs: settings.resolveTimeoutMs,
        threads: settings.workerThreads || 1,
      },
      deps,
    );
    deps.registry.onScrape(() => {
      this.#metrics.threads.set(this.#workers.threadCount);
      this.#metrics.cacheBytes.set(this.#workers.cacheBytes);
    });
  }

  /** The RPC services that the query backend exposes to the other components of Hearth. */
  get services(): readonly ServiceRegistration[] {
    return [
      implement(QueryBackendRpc, {
        invoke: (request, context) => this.#invoke(request, timeLimitMs(context), context.signal),
      }),
    ];
  }

  /** The query threads, on which other services may run short tasks. */
  get threads(): TaskThreads {
    return this.#workers;
  }

  /** Starts a worker thread now, so that the first query does not have to wait for it. */
  startThread(): Promise<void> {
    return this.#workers.startThread();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#workers[Symbol.asyncDispose]();
  }

  async #invoke(request: InvokeRequest, limitMs: number, signal: AbortSignal): Promise<InvokeResponse> {
    const limit = this.#settings.maxConcurrentLeaves;
    const tenant = fairnessKeyOf(request.tenants);
    if (!this.#running.hasCapacityFor(tenant)) {
      this.#metrics.rejectedLeaves.inc();
      throw new ResourceExhaustedError(
        `too many concurrent reads: running=${this.#running.count} limit=${limit} (-query-backend.max-concurrent-reads); ` +
          "retry in a moment",
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    const startMs = this.#clock.monotonicMs();
    let status = "error";
    this.#running.enter(tenant);
    this.#metrics.runningLeaves.set(this.#running.count);
    try {
      const invoke = (stop: AbortSignal) => this.#workers.invoke(request, stop);
      const response = await (this.#reads?.run(limitMs, invoke, signal) ?? invoke(signal));
      this.#metrics.fetchedBytes.inc(Number(response.usage?.fetchedBytes ?? 0n));
      if (response.symbolization) countSymbolization(this.#metrics, response.symbolization);
      status = "success";
      return response;
    } finally {
      this.#running.leave(tenant);
      this.#metrics.runningLeaves.set(this.#running.count);
      this.#metrics.leafSeconds.observe({ status }, (this.#clock.monotonicMs() - startMs) / 1000);
    }
  }
}
