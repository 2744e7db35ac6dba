import { shareBucket, type BucketSource } from "@hearth/object-store";
import type { IndexOutcome } from "@hearth/tenant-store/debug-files";
import { type MemoryNeed, type PoolTask, type TaskThreads, WorkerPool } from "@hearth/worker-pool";

import type * as tasks from "./index-worker.ts";

/** An idle thread ends after this time, which frees the memory that a large file took. */
const IDLE_MS = 5_000;
/** Indexing takes fixed memory for buffers and the demangler, plus a multiple of the file size. */
const FIXED_BYTES = 6 * 2 ** 20;
const MEMORY_PER_BYTE = 7;

/** Indexes debug files in a background thread. Canceling a task terminates the thread. */
export class IndexThread implements AsyncDisposable {
  readonly #bucket: BucketSource;
  readonly #pool: WorkerPool<typeof tasks>;

  constructor(bucket: BucketSource, threads: TaskThreads) {
    this.#bucket = bucket;
    const entry = new URL("./index-worker.ts", import.meta.url);
    this.#pool = new WorkerPool(
      { entry, maxQueued: 1, endsAbandonedTasks: true, idleTimeoutMs: IDLE_MS, predict },
      threads,
    );
  }

  readonly build = async (task: tasks.IndexTask, signal: AbortSignal): Promise<IndexOutcome> => {
    using bucket = shareBucket(this.#bucket);
    const input = { ...task, bucket: bucket.handle };
    return await this.#pool.run("index", input, bucket.transfer, signal, task.build.tenant);
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
  }
}

/**
 * Predicts a task's memory. Apart from `FIXED_BYTES`, indexing stays within `memoryBytes`: if the
 * line numbers don't fit, it keeps only the function names.
 */
function predict({ input: { content, memoryBytes } }: PoolTask<typeof tasks>): MemoryNeed {
  return {
    kind: "indexing",
    bytes: FIXED_BYTES + Math.min(memoryBytes, MEMORY_PER_BYTE * content.sizeBytes),
  };
}
