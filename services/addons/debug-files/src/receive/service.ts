import type { ServiceRegistration } from "@hearth/rpc";
import type { MetricRegistry } from "@hearth/telemetry";
import type { FastifyInstance } from "fastify";
import { BinariesInUse, type BinaryQueueDeps } from "./binary-queue.ts";
import type { DebugInfoSettings } from "./config.ts";
import { DebuginfodFetcher } from "./debuginfod.ts";
import { debugInfoMetrics } from "./metrics.ts";
import { debuginfoRpc } from "./rpc.ts";
import { UploadLimits, type Uploads } from "./uploads.ts";
import { registerUploadRoute } from "./upload-route.ts";

export interface DebugInfoReceiverDeps extends Omit<BinaryQueueDeps, "metrics"> {
  readonly registry: MetricRegistry;
}

/** Serves `debuginfo.v1alpha1`, through which clients upload and manage debug information. */
export class DebugInfoReceiver implements AsyncDisposable {
  readonly #uploads: Uploads;
  readonly #fetcher: DebuginfodFetcher;

  constructor(settings: DebugInfoSettings, deps: DebugInfoReceiverDeps) {
    const { store, clock, registry } = deps;
    const metrics = debugInfoMetrics(registry);
    const limits = new UploadLimits(settings.maxConcurrentUploads, deps);
    const inUse = new BinariesInUse({ ...deps, metrics });
    this.#fetcher = new DebuginfodFetcher(settings, { ...deps, metrics });
    registry.onScrape(() => metrics.running.set(limits.runningCount));
    this.#uploads = { settings, store, limits, inUse, metrics, clock };
  }

  get services(): readonly ServiceRegistration[] {
    return [debuginfoRpc(this.#uploads)];
  }

  registerRoutes(app: FastifyInstance): void {
    registerUploadRoute(app, this.#uploads);
  }

  /** Records that new profiles need the debug information of these binaries. */
  noteBinaries(tenant: string, buildIds: readonly string[]): void {
    if (!this.#uploads.settings.enabled) return;
    this.#uploads.inUse.enqueue(tenant, buildIds);
    this.#fetcher.enqueue(tenant, buildIds);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#fetcher[Symbol.asyncDispose]();
    await this.#uploads.inUse[Symbol.asyncDispose]();
  }
}
