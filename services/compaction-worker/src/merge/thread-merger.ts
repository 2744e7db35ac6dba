import { rm } from "node:fs/promises";
import {
  packBlockMeta,
  type SourceCounts,
  type SourceFault,
  VERIFY_READ_BYTES,
  MergeMemory,
} from "@hearth/block";
import { shareBucket, type BucketSource, type SharedBucket, THREAD_BUCKET } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import { type MemoryNeed, type TaskThreads, WorkerPool, type WorkerPoolSettings } from "@hearth/worker-pool";
import type { CompactionJob, StoredBlock } from "../jobs/job.ts";
import type * as tasks from "./merge-worker.ts";
import type { Merged, Merger } from "./merger.ts";
import type { TempFolder } from "./temp-folder.ts";

export interface ThreadMergerSettings {
  /** Maximum number of concurrent merges. */
  readonly maxJobs: number;
  readonly bucket: BucketSource;
  readonly maxBytesPerSecond: number;
  readonly jobMemoryBytes: number;
}

export interface ThreadMergerDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** The folder for temporary files. Close it after the merger. */
  readonly files: TempFolder;
  /** The threads for background work. */
  readonly threads: TaskThreads;
  /** The query threads, if the process has a query backend. */
  readonly queryThreads?: TaskThreads | undefined;
}

/**
 * The memory limit for the output blocks of one job. Outputs that do not fit are spilled to
 * temporary files.
 */
const OUTPUT_MEMORY_BYTES = 16 << 20;
/** This many blocks are verified at a time. */
const VERIFY_CONCURRENCY = 4;
/** A verification takes about this much memory for its requests, however small the blocks are. */
const VERIFY_MIN_BYTES = 2 << 20;

/** A task is small if it reads no more than this. Merging that much takes about a second. */
export const SMALL_JOB_BYTES = 24 << 20;
/** Queries wait while one service is encoded, so its predicted memory must be small too. */
const SMALL_SERVICE_BYTES = 32 << 20;
/** After a task has failed in a query thread, all others stay out of them for this long. */
export const FAILURE_PAUSE_MS = 10 * 60_000;

type Pool = WorkerPool<typeof tasks>;

/** Starts a task in a pool. Each attempt has a `bucket` of its own. */
type Attempt<T> = (pool: Pool, bucket: Pick<SharedBucket, "handle" | "transfer">) => Promise<T>;

/**
 * Runs merges in worker threads. Small ones take turns with the reads in a query thread, one at a
 * time, so that an ordinary load needs no further thread. The others get a background thread, which
 * has a low priority, and is terminated if its job is canceled.
 */
export class ThreadMerger implements Merger, AsyncDisposable {
  readonly #settings: ThreadMergerSettings;
  readonly #deps: ThreadMergerDeps;
  readonly #pool: Pool;
  readonly #queryPool: Pool | undefined;
  /** When the next task may go to a query thread. It is Infinity while one runs there. */
  #queryPoolFreeMs = -Infinity;

  constructor(settings: ThreadMergerSettings, deps: ThreadMergerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    const pool: WorkerPoolSettings<typeof tasks> = {
      entry: new URL("./merge-worker.ts", import.meta.url),
      maxQueued: settings.maxJobs,
      predict: ({ input }) => input.need,
    };
    this.#pool = new WorkerPool({ ...pool, endsAbandonedTasks: true }, deps.threads);
    this.#queryPool = deps.queryThreads && new WorkerPool(pool, deps.queryThreads);
  }

  async merge<T>(job: CompactionJob, use: (merged: Merged) => Promise<T>, signal: AbortSignal): Promise<T> {
    const { jobMemoryBytes } = this.#settings;
    const folder = this.#deps.files.folder(`${job.claim.job}-${job.claim.token}`);
    const task = {
      packedSources: job.sources.map(packBlockMeta),
      deletions: job.deletions,
      targetKind: job.targetKind,
      period: job.period,
      maxFormatVersion: job.maxFormatVersion,
      token: job.claim.token,
      folder,
      memoryBytes: OUTPUT_MEMORY_BYTES,
      need: predictJobMemory(job.sources, jobMemoryBytes),
      jobMemoryBytes,
      maxBytesPerSecond: this.#maxBytesPerSecond,
    };
    const attempt: Attempt<Merged> = (pool, { handle, transfer }) =>
      pool.run("merge", { ...task, bucket: handle }, transfer, signal, fairnessKeyOf(job));
    try {
      return await use(await this.#run(attempt, isSmallJob(job), signal));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  verify(blocks: readonly StoredBlock[], signal: AbortSignal): Promise<SourceFault[]> {
    const task = {
      blocks,
      concurrency: VERIFY_CONCURRENCY,
      need: predictVerifyMemory(blocks),
      maxBytesPerSecond: this.#maxBytesPerSecond,
    };
    const attempt: Attempt<SourceFault[]> = (pool, { handle, transfer }) =>
      pool.run("verify", { ...task, bucket: handle }, transfer, signal);
    return this.#run(attempt, totalBytesOf(blocks) <= SMALL_JOB_BYTES, signal);
  }

  async #run<T>(attempt: Attempt<T>, isSmall: boolean, signal: AbortSignal): Promise<T> {
    const { clock } = this.#deps;
    if (this.#queryPool && isSmall && clock.monotonicMs() >= this.#queryPoolFreeMs) {
      this.#queryPoolFreeMs = Infinity;
      let pauseMs = 0;
      try {
        return await attempt(this.#queryPool, { handle: THREAD_BUCKET, transfer: [] });
      } catch (error) {
        if (signal.aborted) throw error;
        // A query may be to blame, so only the outcome in a thread of its own counts for the job.
        pauseMs = FAILURE_PAUSE_MS;
      } finally {
        this.#queryPoolFreeMs = clock.monotonicMs() + pauseMs;
      }
    }
    using bucket = shareBucket(this.#settings.bucket);
    return await attempt(this.#pool, bucket);
  }

  get #maxBytesPerSecond(): number {
    return Math.ceil(this.#settings.maxBytesPerSecond / this.#settings.maxJobs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#queryPool?.[Symbol.asyncDispose]();
    await this.#pool[Symbol.asyncDispose]();
  }
}

/** A rollup is never small, because it does not pause between its steps. */
function isSmallJob({ sources, period }: CompactionJob): boolean {
  if (period || totalBytesOf(sources) > SMALL_JOB_BYTES) return false;
  return memoryOf(sources).largestServiceBytes <= SMALL_SERVICE_BYTES;
}

function totalBytesOf(blocks: readonly Pick<StoredBlock, "sizeBytes">[]): number {
  return blocks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function memoryOf(sources: readonly SourceCounts[]): MergeMemory {
  return sources.reduce((memory, source) => memory.add(source), new MergeMemory());
}

/**
 * `MergeMemory` assumes that a merge fills its buffers. Small sources fill only `minBytes`, plus a
 * multiple of their stored size: 1 MiB of segments fills about 6 + 14 = 20 MiB.
 */
const BUFFERS = {
  segments: { minBytes: 6 * 2 ** 20, perByte: 14 },
  blocks: { minBytes: 12 * 2 ** 20, perByte: 40 },
};
/** The memory that a merge needs for each distinct series. */
const SERIES_BYTES = 2_400;

/** Returns the tenant of a job, or an empty string for segments that several tenants share. */
function fairnessKeyOf({ sources }: CompactionJob): string {
  const tenants = new Set(sources.flatMap(({ datasets }) => datasets.map(({ tenant }) => tenant)));
  return tenants.size === 1 ? [...tenants][0]! : "";
}

/**
 * Predicts the memory for verifying blocks. Each byte counts twice, because a response arrives in
 * chunks that are then copied into one buffer.
 */
export function predictVerifyMemory(blocks: readonly Pick<StoredBlock, "sizeBytes">[]): MemoryNeed {
  const heldBytes = Math.min(totalBytesOf(blocks), VERIFY_CONCURRENCY * VERIFY_READ_BYTES);
  return { kind: "compaction", bytes: VERIFY_MIN_BYTES + 2 * heldBytes };
}

/** Predicts a job's memory. The metastore has sized the job to fit `jobMemoryBytes` if it can. */
export function predictJobMemory(sources: readonly SourceCounts[], jobMemoryBytes: number): MemoryNeed {
  const bound = memoryOf(sources);
  const areSegments = sources.every(({ kind }) => kind.type === "segment");
  const { minBytes, perByte } = areSegments ? BUFFERS.segments : BUFFERS.blocks;
  const filledBytes = sources.reduce((sum, { sizeBytes }) => sum + perByte * sizeBytes, minBytes);
  const unusedBytes = Math.max(0, new MergeMemory().bytes - filledBytes);
  // `MergeMemory` assumes that segments repeat each other's series. The series within one
  // dataset are all distinct, so we add memory for the dataset with the most.
  const seriesCount = sources
    .flatMap(({ kind, datasets }) => (kind.type === "segment" ? datasets : []))
    .reduce((most, each) => Math.max(most, each.seriesCount), 0);
  const bytes = Math.min(bound.bytes - unusedBytes + SERIES_BYTES * seriesCount, jobMemoryBytes || Infinity);
  // Unlike a query, a job has no filter that could make it much smaller than predicted. So it needs
  // half of its prediction to start, instead of the usual third.
  return {
    kind: "compaction",
    bytes,
    minBytes: bytes / 2,
  };
}
