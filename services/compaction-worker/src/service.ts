import { hostname, tmpdir } from "node:os";

import type { BucketSource, ObjectStore } from "@hearth/object-store";
import { type Clock, type Random, RateLimit, UlidFactory } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";

import { CompactionWorker, type JobSource } from "./compaction-worker.ts";
import type { CompactionWorkerSettings } from "./config.ts";
import { TempFolder } from "./merge/temp-folder.ts";
import { ThreadMerger, type ThreadMergerDeps } from "./merge/thread-merger.ts";
import { compactionWorkerMetrics } from "./metrics.ts";
import { JobRunner } from "./run/job-runner.ts";
import { OutputStore } from "./run/run-compaction.ts";

export interface CompactionWorkerServiceDeps extends Pick<ThreadMergerDeps, "threads" | "queryThreads"> {
  /**
   * The bucket that holds the blocks. The caller is responsible for opening and closing the store.
   */
  readonly objectStore: ObjectStore;
  /** Gives worker threads read access to the same bucket as `objectStore`. */
  readonly bucket: BucketSource;
  readonly jobs: JobSource;
  readonly clock: Clock;
  readonly random: Random;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
  /**
   * Whether the process also runs other services. If so, compaction lets them start first.
   */
  readonly isShared: boolean;
  /** Called when the worker cannot continue. */
  readonly onFatal: (problem: string) => void;
}

/** How long shutdown waits for running jobs, before it returns them to the metastore. */
const DRAIN_TIMEOUT_MS = 30_000;
/** A compaction that takes longer fails as too large, and is then divided. */
const JOB_TIMEOUT_MS = 30 * 60_000;

/**
 * The service that runs a compaction worker inside a Hearth process. This service exposes no RPCs.
 */
export class CompactionWorkerService implements AsyncDisposable {
  readonly #logger: Logger;
  readonly #files: TempFolder;
  readonly #merger: ThreadMerger;
  readonly #worker: CompactionWorker;

  constructor(settings: CompactionWorkerSettings, deps: CompactionWorkerServiceDeps) {
    const maxJobs = settings.jobConcurrency || 1;
    const metrics = compactionWorkerMetrics(deps.registry);
    this.#logger = deps.logger;
    this.#files = new TempFolder(settings.tempDir || tmpdir(), deps);
    this.#merger = new ThreadMerger(
      { ...settings, maxJobs, bucket: deps.bucket },
      { ...deps, files: this.#files },
    );
    const writeLimit = new RateLimit(settings.maxBytesPerSecond || Infinity, deps.clock);
    const outputs = new OutputStore({ ...deps, writeLimit });
    const runner = new JobRunner(
      { ...settings, jobTimeoutMs: JOB_TIMEOUT_MS },
      { ...deps, metrics, merger: this.#merger, outputs },
    );
    const worker = `${hostname()}-${new UlidFactory(deps).next()}`;
    const startDelayMs = deps.isShared ? settings.startDelayMs : 0;
    const options = { ...settings, maxJobs, startDelayMs, drainTimeoutMs: DRAIN_TIMEOUT_MS };
    this.#worker = new CompactionWorker(options, { ...deps, metrics, runner, worker });
  }

  /**
   * Removes temporary files that crashed processes left behind, and starts polling after the
   * configured delay.
   */
  async start(): Promise<void> {
    const count = await this.#files.removeAbandoned();
    if (count > 0) this.#logger.info("removed temporary files left behind by crashed processes", { count });
    this.#worker.start();
  }

  /**
   * Shuts the service down. Running jobs are given until the drain timeout to finish, and any
   * unfinished jobs are then returned to the metastore.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker[Symbol.asyncDispose]();
    await this.#merger[Symbol.asyncDispose]();
    await this.#files[Symbol.asyncDispose]();
  }
}
