import type { BuiltSegment, SegmentDataset, SegmentInput } from "@hearth/block";
import { WorkerPool, type Threads } from "@hearth/worker-pool";

import type * as tasks from "./build-worker.ts";

/** Builds segments from batches. */
export interface SegmentBuilder {
  build(input: SegmentInput, signal: AbortSignal): Promise<BuiltSegment>;
}

/** Builds segments in worker threads, because building them takes most of the writer's CPU time. */
export class WorkerSegmentBuilder implements SegmentBuilder, AsyncDisposable {
  readonly #pool: WorkerPool<typeof tasks>;

  constructor(settings: { readonly maxQueued: number }, threads: Threads) {
    // Give segment builds priority, because a hundred callers can be waiting on a single segment.
    // Otherwise builds could queue behind the distributor's tasks, which may share these threads.
    const entry = new URL("./build-worker.ts", import.meta.url);
    this.#pool = new WorkerPool({ entry, ...settings, isUrgent: true }, threads);
  }

  async build(input: SegmentInput, signal: AbortSignal): Promise<BuiltSegment> {
    const owner = ownerOf(input.datasets);
    const { datasets, buffers } = transferableDatasets(input.datasets);
    return this.#pool.run("build", { ...input, datasets }, buffers, signal, owner);
  }

  async startThread(signal: AbortSignal): Promise<void> {
    await this.#pool.run("load", undefined, [], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
  }
}

/**
 * Returns the owner under which a segment build is queued in the worker pool. The pool shares its
 * threads fairly among owners.
 *
 * If one tenant accounts for more than half of the segment's bytes, the build is attributed to that
 * tenant, so that its large segments do not delay other tenants' segments. We add a prefix to the
 * tenant ID so that the build does not queue behind the tenant's other tasks.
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
  /** The distinct buffers that back the batches, for use as the transfer list. */
  readonly buffers: ArrayBuffer[];
}

/**
 * Prepares batches for transfer to a worker thread. Every resulting batch is 8-byte aligned, so
 * that it can be decoded in place.
 *
 * - A batch created in this process has a buffer to itself. That buffer is transferred without
 *   copying, which leaves the caller's array empty.
 * - A batch received over the network shares a buffer with the rest of its request. All such
 *   batches are copied into one new buffer.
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
 * Adds the batch's underlying buffer to the transfer list `buffers`, provided that the batch fills
 * the whole buffer.
 *
 * @returns false if the batch has to be copied instead.
 */
function takeBuffer({ buffer, length }: Uint8Array, buffers: Set<ArrayBuffer>): boolean {
  const fills = length > 0 && length === buffer.byteLength && buffer instanceof ArrayBuffer;
  if (!fills || buffers.has(buffer)) return false;
  buffers.add(buffer);
  return true;
}

/** Copies batches into a single buffer, aligning each batch to 8 bytes. */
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
