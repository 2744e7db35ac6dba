import { rm } from "node:fs/promises";

import { shareBucket, type BucketSource } from "@hearth/object-store";
import { Threads, WorkerPool } from "@hearth/worker-pool";

import type { CompactionJob } from "../jobs/job.ts";
import type * as tasks from "./merge-worker.ts";
import type { Merged, Merger } from "./merger.ts";
import type { TempFolder } from "./temp-folder.ts";

export interface ThreadMergerSettings {
  /** Maximum number of concurrent merges. */
  readonly maxThreads: number;
  readonly bucket: BucketSource;
  readonly maxBytesPerSecond: number;
  readonly niceness: number;
}

/** Memory limit for the outputs of one job. Outputs that exceed it go to files. */
const OUTPUT_MEMORY_BYTES = 32 << 20;
const IDLE_MS = 60_000;

/** Merges in worker threads. Canceling a job ends its thread. */
export class ThreadMerger implements Merger, AsyncDisposable {
  readonly #settings: ThreadMergerSettings;
  readonly #files: TempFolder;
  readonly #threads: Threads;
  readonly #pool: WorkerPool<typeof tasks>;

  /** @param files - the caller closes it, after this merger. */
  constructor(settings: ThreadMergerSettings, files: TempFolder) {
    const { maxThreads } = settings;
    this.#settings = settings;
    this.#files = files;
    this.#threads = new Threads({ maxThreads, idleTimeoutMs: IDLE_MS });
    const entry = new URL("./merge-worker.ts", import.meta.url);
    this.#pool = new WorkerPool({ entry, maxQueued: maxThreads, endsAbandonedTasks: true }, this.#threads);
  }

  async merge<T>(job: CompactionJob, use: (merged: Merged) => Promise<T>, signal: AbortSignal): Promise<T> {
    const { maxBytesPerSecond, maxThreads, niceness } = this.#settings;
    using bucket = shareBucket(this.#settings.bucket);
    const folder = this.#files.folder(`${job.claim.job}-${job.claim.token}`);
    const task = {
      sources: job.sources,
      deletions: job.deletions,
      outputLevel: job.outputLevel,
      bucket: bucket.handle,
      folder,
      memoryBytes: OUTPUT_MEMORY_BYTES,
      maxBytesPerSecond: Math.ceil(maxBytesPerSecond / maxThreads),
      niceness,
    };
    try {
      return await use(await this.#pool.run("merge", task, bucket.transfer, signal));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
    await this.#threads[Symbol.asyncDispose]();
  }
}
