import { hostname } from "node:os";

import type { ObjectStore } from "@hearth/object-store";
import { SegmentWriterService as SegmentWriterRpc } from "@hearth/proto/hearth/segmentwriter/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { withTimeLimit, type Clock, type Random } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { Threads } from "@hearth/worker-pool";

import { flushConcurrency, type SegmentWriterSettings } from "./config.ts";
import { segmentWriterMetrics, type SegmentWriterMetrics } from "./metrics.ts";
import { BlockRegistrar, type BlockIndex } from "./registration/block-registrar.ts";
import { push } from "./rpc/push.ts";
import { SegmentWriter } from "./segment-writer.ts";
import { WorkerSegmentBuilder } from "./segment/segment-builder.ts";
import { SegmentPipeline } from "./segment/segment-pipeline.ts";
import { SegmentUploader } from "./upload/segment-uploader.ts";

export interface SegmentWriterServiceDeps {
  /** The object store that segments are uploaded to. The caller is responsible for closing it. */
  readonly objectStore: ObjectStore;
  readonly index: BlockIndex;
  readonly clock: Clock;
  readonly random: Random;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
  /** The thread pool to build segments on. */
  readonly threads: Threads;
}

/**
 * The maximum size of a push RPC. The distributor splits each client request by shard, and sends
 * all of a shard's profiles in a single RPC.
 */
const MAX_REQUEST_BYTES = 100 << 20;

/** Wires together the segment writer and its RPC handler. */
export class SegmentWriterService implements AsyncDisposable {
  readonly #settings: SegmentWriterSettings;
  readonly #deps: SegmentWriterServiceDeps;
  readonly #builder: WorkerSegmentBuilder;
  readonly #writer: SegmentWriter;

  constructor(settings: SegmentWriterSettings, deps: SegmentWriterServiceDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#builder = new WorkerSegmentBuilder({ maxQueued: flushConcurrency(settings) }, deps.threads);
    this.#writer = makeWriter(settings, deps, this.#builder, segmentWriterMetrics(deps.registry));
  }

  /** The RPC services that distributors call. */
  get services(): readonly ServiceRegistration[] {
    const rpcs = {
      push: (request, context) => push(this.#writer, request, context.signal),
    } satisfies Parameters<typeof implement<typeof SegmentWriterRpc>>[1];
    return [implement(SegmentWriterRpc, rpcs, { readMaxBytes: MAX_REQUEST_BYTES })];
  }

  /** Checks access to object storage. A failure is only logged, since it may be temporary. */
  async start(): Promise<void> {
    if (!this.#settings.bucketHealthCheckEnabled) return;
    const { clock, logger, objectStore } = this.#deps;
    const limit = { ms: this.#settings.bucketHealthCheckTimeoutMs, what: "object storage check" };
    try {
      await withTimeLimit(limit, clock, (signal) => objectStore.checkAccess(signal));
    } catch (error) {
      logger.warn("object storage is not accessible", { error });
    }
  }

  /** See {@link SegmentWriter.untilFlushMs}. */
  untilFlushMs(): number {
    return this.#writer.untilFlushMs();
  }

  /** Stores all accepted pushes. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writer[Symbol.asyncDispose]();
    await this.#builder[Symbol.asyncDispose]();
  }
}

function makeWriter(
  settings: SegmentWriterSettings,
  deps: SegmentWriterServiceDeps,
  builder: WorkerSegmentBuilder,
  metrics: SegmentWriterMetrics,
): SegmentWriter {
  const pipeline = new SegmentPipeline(settings, {
    ...deps,
    metrics,
    builder,
    uploader: new SegmentUploader(settings, { ...deps, metrics }),
    registrar: new BlockRegistrar(settings, deps),
    random: deps.random,
    createdBy: hostname(),
  });
  return new SegmentWriter(settings, { ...deps, metrics, pipeline });
}
