import { shareBucket, type BucketSource } from "@hearth/object-store";
import type { IndexOutcome } from "@hearth/tenant-store/debug-files";
import { Threads, WorkerPool } from "@hearth/worker-pool";

import type * as tasks from "./index-worker.ts";

/** Ending the thread is what gives the memory of a large file back. */
const IDLE_MS = 5_000;

/** Indexes debug files in a thread of their own. Canceling a task terminates the thread. */
export class IndexThread implements AsyncDisposable {
  readonly #settings: { readonly bucket: BucketSource; readonly niceness: number };
  readonly #threads = new Threads({ role: "indexing", maxThreads: 1, idleTimeoutMs: IDLE_MS });
  readonly #pool: WorkerPool<typeof tasks>;

  constructor(bucket: BucketSource, niceness: number) {
    this.#settings = { bucket, niceness };
    const entry = new URL("./index-worker.ts", import.meta.url);
    this.#pool = new WorkerPool({ entry, maxQueued: 1, endsAbandonedTasks: true }, this.#threads);
  }

  readonly build = async (task: tasks.IndexTask, signal: AbortSignal): Promise<IndexOutcome> => {
    using bucket = shareBucket(this.#settings.bucket);
    const input = { ...task, bucket: bucket.handle, niceness: this.#settings.niceness };
    return await this.#pool.run("index", input, bucket.transfer, signal, task.build.tenant);
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
    await this.#threads[Symbol.asyncDispose]();
  }
}
