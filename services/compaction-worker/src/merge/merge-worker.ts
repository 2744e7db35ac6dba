/** The worker thread code that reads a job's blocks, to merge or to verify them. */
import {
  FaultySourcesError,
  mergeBlocks,
  rollUp,
  unpackBlockMeta,
  faultsOfBlock,
  type MergeDeletions,
  type MergeSource,
  type RangeReader,
  type RollupPeriod,
  type BlockKind,
} from "@hearth/block";
import {
  blockObjectKey,
  type BlockLocation,
  openBucketHandle,
  type BucketHandle,
} from "@hearth/object-store";
import { mapAhead, RateLimit, systemClock, systemRandom } from "@hearth/runtime";
import {
  askForMemory,
  type MemoryNeed,
  type TaskContext,
  transferring,
  workerTask,
} from "@hearth/worker-pool";

import type { StoredBlock } from "../jobs/job.ts";
import type { Merged } from "./merger.ts";
import { OutputSpool } from "./output-spool.ts";

interface ReadingTask {
  readonly bucket: BucketHandle;
  readonly need: MemoryNeed;
  /** The maximum rate at which this thread may read from the bucket, or 0 for no limit. */
  readonly maxBytesPerSecond: number;
}

export interface MergeTask extends ReadingTask {
  /**
   * The metadata of the sources. As objects, thousands of datasets are slow to send to a thread.
   */
  readonly packedSources: readonly Uint8Array[];
  readonly deletions: MergeDeletions;
  /** The kind of the output block. An ordinary merge or a rewrite has none. */
  readonly targetKind?: BlockKind | undefined;
  /** Set if the job builds a rollup (a downsampled copy) of this period instead of merging. */
  readonly period?: RollupPeriod | undefined;
  readonly maxFormatVersion: number;
  /** The job's fencing token. */
  readonly token: number;
  /** The folder for output blocks that do not fit in memory. It is created on first use. */
  readonly folder: string;
  /** Memory limit for the outputs of the job. */
  readonly memoryBytes: number;
  /** The memory that the whole job may take. */
  readonly jobMemoryBytes: number;
}

interface VerifyTask extends ReadingTask {
  readonly blocks: readonly StoredBlock[];
  /** How many blocks are read at a time. */
  readonly concurrency: number;
}

/** Merges a job's source blocks. Returns the output blocks, or the sources that are faulty. */
export const merge = workerTask(async (task: MergeTask, context) => {
  using spool = new OutputSpool(task.folder, task.memoryBytes);
  try {
    const { period } = task;
    const merged = await (period
      ? rollUpInto(spool, { ...task, period }, context)
      : mergeInto(spool, task, context));
    return transferring(merged, buffersOf(merged));
  } catch (error) {
    if (!(error instanceof FaultySourcesError)) throw error;
    return transferring<Merged>({ type: "faults", faults: error.faults }, []);
  }
});

/** Returns the blocks that are missing, corrupt or unreadable. */
export const verify = workerTask(async (task: VerifyTask, context) => {
  const readerOf = openReaders(task, context);
  const faultsOf = (block: StoredBlock) => faultsOfBlock(readerOf(block), block, context.signal);
  return (await Array.fromAsync(mapAhead(task.blocks, task.concurrency, faultsOf))).flat();
});

async function mergeInto(spool: OutputSpool, task: MergeTask, context: TaskContext): Promise<Merged> {
  const { signal, yieldIfDue } = context;
  const sources = openSources(task, context);
  const { deletions, targetKind, maxFormatVersion, token } = task;
  const input = { sources, openSink: () => spool.open(), deletions, targetKind, maxFormatVersion, token };
  const { duplicateRows, deletedRows, summedRows, ...result } = await mergeBlocks(
    { ...input, yieldIfDue },
    signal,
  );
  const outputs = result.outputs.map(({ meta, sink }) => ({ meta, content: sink.finish() }));
  return { type: "merged", outputs, duplicateRows, deletedRows, summedRows };
}

async function rollUpInto(
  spool: OutputSpool,
  task: MergeTask & { readonly period: RollupPeriod },
  context: TaskContext,
): Promise<Merged> {
  const { period, maxFormatVersion, jobMemoryBytes: memoryBytes } = task;
  const input = {
    sources: openSources(task, context),
    openSink: () => spool.open(),
    maxFormatVersion,
    memoryBytes,
  };
  const rollup = await rollUp(
    { ...input, period, entropy: systemRandom.fill(new Uint8Array(10)) },
    context.signal,
  );
  const outputs = rollup ? [{ meta: rollup.meta, content: rollup.sink.finish() }] : [];
  return { type: "merged", outputs, duplicateRows: 0, deletedRows: new Map(), summedRows: 0 };
}

function openSources(task: MergeTask, context: TaskContext): MergeSource[] {
  const readerOf = openReaders(task, context);
  return task.packedSources.map(unpackBlockMeta).map((meta) => ({ meta, reader: readerOf(meta) }));
}

function openReaders(
  { bucket, maxBytesPerSecond }: ReadingTask,
  { yieldIfDue }: TaskContext,
): (block: BlockLocation) => RangeReader {
  const store = openBucketHandle(bucket);
  const limit = new RateLimit(maxBytesPerSecond || Infinity, systemClock);
  return (block) => {
    const key = blockObjectKey(block);
    const read = async (offset: number, length: number, stop: AbortSignal): Promise<Uint8Array> => {
      askForMemory();
      await limit.take(length, stop);
      const bytes = await store.getRange(key, { offset, length }, stop);
      await yieldIfDue();
      return bytes;
    };
    return { read };
  };
}

function buffersOf(merged: Merged): ArrayBufferLike[] {
  if (merged.type !== "merged") return [];
  return merged.outputs.flatMap(({ content }) => (content.type === "memory" ? [content.bytes.buffer] : []));
}
