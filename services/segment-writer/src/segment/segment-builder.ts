import type { BuiltSegment, SegmentDataset, SegmentInput } from "@hearth/block";
import { WorkerPool, type Threads } from "@hearth/worker-pool";

import type * as tasks from "./build-worker.ts";

/** Builds segments from batches. */
export interface SegmentBuilder {
  build(input: SegmentInput, signal: AbortSignal): Promise<BuiltSegment>;
}

/** Builds segments in worker threads, since this takes most of the writer's CPU time. */
export class WorkerSegmentBuilder implements SegmentBuilder, AsyncDisposable {
  readonly #pool: WorkerPool<typeof tasks>;

  constructor(settings: { readonly maxQueued: number }, threads: Threads) {
    // Building segments is more urgent than preparing profiles: a hundred callers may be waiting
    // for a single segment.
    const entry = new URL("./build-worker.ts", import.meta.url);
    this.#pool = new WorkerPool({ entry, ...settings, isUrgent: true }, threads);
  }

  async build(input: SegmentInput, signal: AbortSignal): Promise<BuiltSegment> {
    const owner = ownerOf(input.datasets);
    const { datasets, buffers } = transferableDatasets(input.datasets);
    return this.#pool.run("build", { ...input, datasets }, buffers, signal, owner);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
  }
}

/**
 * Chooses the owner under which the worker pool schedules a segment. This is the tenant with more
 * than half of the segment's bytes, if there is one. Large segments of one tenant then do not delay
 * those of others. The tenant's other tasks have a different owner, so segments do not wait for
 * them.
 */
export function ownerOf(datasets: readonly SegmentDataset[]): string {
  const sizes = new Map<string, number>();
  let total = 0;
  for (const { tenant, batches } of datasets) {
    const sizeBytes = batches.reduce((sum, { length }) => sum + length, 0);
    sizes.set(tenant, (sizes.get(tenant) ?? 0) + sizeBytes);
    total += sizeBytes;
  }
  const largest = [...sizes].find(([, sizeBytes]) => sizeBytes > total / 2);
  return largest === undefined ? "" : `segments of ${largest[0]}`;
}

/** Datasets whose memory can be transferred to another thread. */
export interface TransferableDatasets {
  readonly datasets: SegmentDataset[];
  /** The buffers of all batches, without duplicates. */
  readonly buffers: ArrayBuffer[];
}

/**
 * Moves or copies batches to memory that can be transferred to a worker thread. Each batch starts
 * at a multiple of 8, so it can be decoded in place.
 *
 * - A batch that fills its buffer comes from this process. It is transferred as it is, and the
 *   caller's view becomes empty.
 * - Batches received over the network share the buffer of their request. They are copied next to
 *   each other.
 */
export function transferableDatasets(datasets: readonly SegmentDataset[]): TransferableDatasets {
  const buffers = new Set<ArrayBuffer>();
  const moves = datasets.map(({ batches }) => batches.map((batch) => takeBuffer(batch, buffers)));
  const copied = datasets.flatMap(({ batches }, dataset) =>
    batches.filter((_, batch) => !moves[dataset]![batch]!),
  );
  const packer = new Packer(copied.reduce((sum, { length }) => sum + align8(length), 0));
  if (copied.length > 0) buffers.add(packer.buffer);
  return {
    datasets: datasets.map((dataset, index) => ({
      ...dataset,
      batches: dataset.batches.map((batch, at) => (moves[index]![at]! ? batch : packer.pack(batch))),
    })),
    buffers: [...buffers],
  };
}

/**
 * Adds the buffer of a batch to `buffers` if the batch fills it. @returns false if the batch must
 * be copied.
 */
function takeBuffer({ buffer, length }: Uint8Array, buffers: Set<ArrayBuffer>): boolean {
  const fills = length > 0 && length === buffer.byteLength && buffer instanceof ArrayBuffer;
  if (!fills || buffers.has(buffer)) return false;
  buffers.add(buffer);
  return true;
}

/** Copies batches into one buffer, each at a multiple of 8. */
class Packer {
  readonly buffer: ArrayBuffer;
  #end = 0;

  constructor(sizeBytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(sizeBytes).buffer;
  }

  pack(batch: Uint8Array): Uint8Array {
    const packed = new Uint8Array(this.buffer, this.#end, batch.length);
    packed.set(batch);
    this.#end += align8(batch.length);
    return packed;
  }
}

function align8(size: number): number {
  return Math.ceil(size / 8) * 8;
}
