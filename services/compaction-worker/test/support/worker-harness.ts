import {
  FaultyObjectStore,
  MemoryObjectStore,
  type Fault,
  type ObjectOperation,
} from "@hearth/object-store/testing";
import type { PollJobsRequest } from "@hearth/proto/hearth/metastore/v1";
import { RateLimit, seededRandom } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { CompactionWorker, type CompactionWorkerOptions } from "../../src/compaction-worker.ts";
import type { CompactionJob } from "../../src/jobs/job.ts";
import { compactionWorkerMetrics } from "../../src/metrics.ts";
import { JobRunner } from "../../src/run/job-runner.ts";
import { OutputStore } from "../../src/run/run-compaction.ts";
import { FakeMetastore, type PollFault } from "./fake-metastore.ts";
import { TextMerger } from "./text-blocks.ts";

export interface HarnessOptions {
  readonly options?: Partial<CompactionWorkerOptions>;
  readonly storeFault?: (operation: ObjectOperation) => Fault;
  readonly pollFault?: (request: PollJobsRequest) => PollFault;
  /** A hook that each merge awaits before finishing. Tests use it to keep a merge running. */
  readonly pause?: (job: CompactionJob, signal: AbortSignal) => Promise<void>;
}

/**
 * Creates an in-memory bucket, a fake metastore and a manual clock, along with functions for
 * starting workers that use them.
 */
export function makeHarness({ options, storeFault, pollFault, pause }: HarnessOptions = {}) {
  const clock = new ManualClock();
  const bucket = new MemoryObjectStore({ clock });
  const objectStore = new FaultyObjectStore(bucket, { clock, plan: storeFault ?? (() => ({})) });
  const metastore = new FakeMetastore(clock, pollFault);
  const registry = new MetricRegistry();
  const { logger, events } = memoryLogger();
  const problems: string[] = [];
  let workerCount = 0;
  const startWorker = (): CompactionWorker => {
    const random = seededRandom(++workerCount);
    const metrics = compactionWorkerMetrics(workerCount === 1 ? registry : new MetricRegistry());
    const shared = { objectStore, clock, random, metrics, logger };
    const runner = new JobRunner(
      { jobTimeoutMs: 600_000, cleanupMaxDurationMs: 15_000 },
      {
        ...shared,
        merger: new TextMerger(objectStore, pause ?? (async () => {})),
        outputs: new OutputStore({ ...shared, writeLimit: new RateLimit(Infinity, clock) }),
      },
    );
    const limits = {
      maxJobs: 2,
      jobMemoryBytes: 1 << 28,
      startDelayMs: 0,
      jobPollIntervalMs: 5000,
      requestTimeoutMs: 5000,
      drainTimeoutMs: 30_000,
    };
    const worker = new CompactionWorker(
      { ...limits, ...options },
      {
        ...shared,
        jobs: metastore,
        runner,
        worker: `worker-${workerCount}`,
        onFatal: (problem) => problems.push(problem),
      },
    );
    worker.start();
    return worker;
  };
  /**
   * Starts a worker and returns a disposable handle. Disposing of the handle closes the worker, and
   * advances the manual clock so that the shutdown can complete.
   */
  const runWorker = (): AsyncDisposable => {
    const worker = startWorker();
    const close = async (): Promise<void> => {
      await Promise.all([worker[Symbol.asyncDispose](), clock.advance(60_000)]);
    };
    return { [Symbol.asyncDispose]: close };
  };
  return { clock, bucket, metastore, registry, events, problems, startWorker, runWorker };
}
