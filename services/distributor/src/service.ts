import type { ServiceImpl } from "@connectrpc/connect";
import { PusherService } from "@hearth/proto/push/v1";
import { implement, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import { incomingRequestKey } from "@hearth/server";
import { noopLogger, type Logger, type MetricRegistry } from "@hearth/telemetry";
import { tenantOfPush } from "@hearth/tenancy";
import type { Threads } from "@hearth/worker-pool";
import type { FastifyInstance } from "fastify";
import { ArrivalRecorder, reportOf } from "./arrivals/arrival-recorder.ts";
import type { ArrivalReport } from "./arrivals/report.ts";
import type { DistributorSettings } from "./config.ts";
import { Aggregator } from "./deliver/aggregator.ts";
import { BatchSender } from "./deliver/batch-sender.ts";
import type { Router } from "./deliver/writer-client.ts";
import { distributorMetrics } from "./metrics.ts";
import { PoolPreparer } from "./prepare/worker/preparer.ts";
import { Distributor, type DistributorDeps } from "./push/distributor.ts";
import { ArtificialDelay } from "./receive/artificial-delay.ts";
import { chargeProfileMemory, throwWithReason } from "./receive/write-request.ts";
import { registerIngestRoutes } from "./receive/ingest/ingest-route.ts";
import { Mirror, MIRRORED_HEADER, pushCopy } from "./receive/mirror.ts";
import { exportService } from "./receive/otlp/grpc-export.ts";
import { registerOtlpRoutes } from "./receive/otlp/otlp-routes.ts";
import { push } from "./receive/push-rpc.ts";

export interface DistributorServiceDeps extends Omit<
  DistributorDeps,
  "preparer" | "sender" | "aggregator" | "metrics"
> {
  readonly router: Router;
  readonly registry: MetricRegistry;
  readonly logger?: Logger;
  /** The worker threads that prepare profiles. */
  readonly threads: Threads;
}

/** If more tasks wait for a worker thread, pushes are rejected and clients retry. */
const MAX_QUEUED_TASKS = 4096;

/**
 * The service that runs the distributor inside a Hearth process. When it is closed, it waits until
 * all accepted profiles have been sent to segment writers.
 */
export class DistributorService implements AsyncDisposable {
  /**
   * Records what became of pushed profiles. The caller must attach `arrivals.observer` to the
   * public port, and serve `arrivals.serve` on the internal port.
   */
  readonly arrivals: ArrivalRecorder;
  readonly #deps: DistributorServiceDeps;
  readonly #preparer: PoolPreparer;
  readonly #sender: BatchSender;
  readonly #aggregator: Aggregator;
  readonly #distributor: Distributor;
  readonly #delay: ArtificialDelay;
  readonly #mirror: Mirror | undefined;
  readonly #stopping = new AbortController();
  /** Set when shutdown begins. It resolves once the aggregator has sent all its batches. */
  #aggregatorClosed: Promise<void> | undefined;

  constructor(settings: DistributorSettings, deps: DistributorServiceDeps) {
    this.#deps = deps;
    const { clock, limits, random, router, logger = noopLogger } = deps;
    const metrics = distributorMetrics(deps.registry);
    const preparer = new PoolPreparer({ maxQueued: MAX_QUEUED_TASKS }, deps.threads);
    const sender = new BatchSender({ router, clock, logger, metrics, timeLimitMs: settings.pushTimeoutMs });
    const aggregator = new Aggregator({ preparer, sender, clock, logger, metrics });
    const parts = { preparer, sender, aggregator, limits, clock, random, metrics };
    this.arrivals = new ArrivalRecorder(settings.arrivalsMemoryBytes, { clock, random, metrics });
    this.#preparer = preparer;
    this.#sender = sender;
    this.#aggregator = aggregator;
    this.#distributor = new Distributor(settings, { ...deps, ...parts });
    this.#mirror = settings.mirrorUrl === "" ? undefined : new Mirror(settings, { clock, logger, metrics });
    this.#delay = new ArtificialDelay({ ...deps, stopping: this.#stopping.signal });
  }

  /** The client-facing RPC services, served over Connect and gRPC. */
  get services(): readonly ServiceRegistration[] {
    const implementation: Partial<ServiceImpl<typeof PusherService>> = {
      push: async (request, { values, signal, requestHeader, responseHeader }) => {
        const startMs = this.#delay.start();
        const tenant = tenantOfPush(values.get(tenantsKey));
        const incoming = values.get(incomingRequestKey);
        await chargeProfileMemory(
          incoming,
          request.series.flatMap(({ samples }) => samples.map(({ rawProfile }) => rawProfile)),
        );
        const mirror = requestHeader.has(MIRRORED_HEADER) ? undefined : this.#mirror;
        const deliver = (report: ArrivalReport): Promise<unknown> => {
          const pushed = push(request, tenant, this.#distributor, signal, report);
          mirror?.follow(pushed, { tenant, report, copy: (outcomes) => pushCopy(request, outcomes) });
          return pushed.catch(throwWithReason);
        };
        await (incoming ? deliver(reportOf(incoming)) : this.arrivals.recordInternal(tenant, deliver));
        const setHeader = (name: string, value: string): void => responseHeader.set(name, value);
        await this.#delay.wait({ tenant, startMs, signal, setHeader });
        return {};
      },
    };
    const pusher = implement(PusherService, implementation, {
      roles: "write",
      jsonToBinary: (json, tenant, signal) => this.#preparer.pushRequestToBinary(json, tenant, signal),
    });
    return [pusher, exportService(this.#distributor, this.#delay, this.#mirror)];
  }

  /** Registers the `/ingest` and OTLP/HTTP routes. */
  async registerRoutes(app: FastifyInstance): Promise<void> {
    const { clock } = this.#deps;
    const routeDeps = { distributor: this.#distributor, delay: this.#delay, mirror: this.#mirror };
    await registerIngestRoutes(app, { ...routeDeps, clock });
    await registerOtlpRoutes(app, routeDeps);
    // When the server closes, it waits for in-flight requests to finish. Begin our own shutdown
    // first, so that the server does not have to wait out artificial delays or aggregation windows.
    app.addHook("preClose", async () => this.beginShutdown());
  }

  /** Cuts artificial delays short, and sends the batches that wait for aggregation at once. */
  beginShutdown(): void {
    this.#stopping.abort();
    this.#aggregatorClosed ??= this.#aggregator[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.beginShutdown();
    await this.#aggregatorClosed;
    await this.#preparer[Symbol.asyncDispose]();
    await this.#sender[Symbol.asyncDispose]();
    await this.#mirror?.[Symbol.asyncDispose]();
  }
}
