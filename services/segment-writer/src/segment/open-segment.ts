/**
 * An open segment buffers the pushes for one shard, until they are written to the bucket as one
 * object. It groups their batches by dataset (one per tenant and service) and keeps track of the
 * callers that wait for a response. Batches stay encoded until a worker thread builds the segment,
 * that is, turns them into a block.
 */
import type { SegmentDataset } from "@hearth/block";
import { Code } from "@hearth/errors";

/** A group of profiles that all belong to the same tenant and service. */
export interface Batch {
  readonly serviceName: string;
  /** Profile columns, encoded by `@hearth/profile`. */
  readonly columns: Uint8Array;
}

/** A request to store one tenant's batches in a given shard. */
export interface Push {
  readonly tenant: string;
  /** The shard to write to. Shards are numbered from 1. */
  readonly shard: number;
  readonly batches: readonly Batch[];
}

/** Describes why a batch could not be stored. */
export interface BatchFailure {
  /** The index of the failed batch in `Push.batches`. */
  readonly batch: number;
  readonly code: Code;
  readonly message: string;
}

/** A push that waits for its segment to be stored. Its profiles are in the segment's datasets. */
export interface WaitingPush {
  readonly tenant: string;
  readonly sizeBytes: number;
  /** Maps each batch in the push to the index of the dataset that it was added to. */
  readonly datasets: readonly number[];
  readonly completion: PromiseWithResolvers<readonly BatchFailure[]>;
}

export interface ClosedSegment {
  readonly shard: number;
  readonly sizeBytes: number;
  readonly datasets: readonly SegmentDataset[];
  readonly pushes: readonly WaitingPush[];
}

/**
 * The estimated memory overhead of a batch. We add it to each batch's size so that even empty
 * batches count toward the size limits.
 */
const BATCH_OVERHEAD_BYTES = 256;

/** Returns the size of a push, as the limits on segment size and in-flight bytes count it. */
export function pushSizeBytes(push: Push): number {
  return push.batches.reduce((sum, { columns }) => sum + columns.length + BATCH_OVERHEAD_BYTES, 0);
}

/** The segment that is currently accepting pushes for a shard. */
export class OpenSegment {
  readonly shard: number;
  /** When the segment was opened, according to the monotonic clock. */
  readonly openedAtMs: number;
  #sizeBytes = 0;
  #batchCount = 0;
  #largestPushBytes = 0;
  readonly #datasets: (SegmentDataset & { readonly batches: Uint8Array[] })[] = [];
  /** The index of each dataset in `#datasets`, keyed first by tenant and then by service. */
  readonly #index = new Map<string, Map<string, number>>();
  readonly #pushes: WaitingPush[] = [];

  constructor(shard: number, openedAtMs: number) {
    this.shard = shard;
    this.openedAtMs = openedAtMs;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get batchCount(): number {
    return this.#batchCount;
  }

  get largestPushBytes(): number {
    return this.#largestPushBytes;
  }

  /** Adds a push to the segment. The returned promise resolves once the segment has been stored. */
  add(push: Push): Promise<readonly BatchFailure[]> {
    const datasets = push.batches.map((batch) => this.#addBatch(push.tenant, batch));
    const sizeBytes = pushSizeBytes(push);
    const completion = Promise.withResolvers<readonly BatchFailure[]>();
    this.#pushes.push({ tenant: push.tenant, sizeBytes, datasets, completion });
    this.#sizeBytes += sizeBytes;
    this.#batchCount += datasets.length;
    this.#largestPushBytes = Math.max(this.#largestPushBytes, sizeBytes);
    return completion.promise;
  }

  /** Returns the segment's final contents. Do not add any more pushes after calling this. */
  close(): ClosedSegment {
    return { shard: this.shard, sizeBytes: this.#sizeBytes, datasets: this.#datasets, pushes: this.#pushes };
  }

  #addBatch(tenant: string, { serviceName, columns }: Batch): number {
    const services = this.#index.get(tenant) ?? new Map<string, number>();
    this.#index.set(tenant, services);
    const known = services.get(serviceName);
    if (known !== undefined) {
      this.#datasets[known]!.batches.push(columns);
      return known;
    }
    services.set(serviceName, this.#datasets.length);
    return this.#datasets.push({ tenant, service: serviceName, batches: [columns] }) - 1;
  }
}

/**
 * Determines which of a push's batches failed, once its segment has been stored. A batch fails if
 * its dataset could not be built.
 *
 * @param failed - an error message for each dataset that could not be built, keyed by dataset
 *   index.
 */
export function batchFailures(
  push: WaitingPush,
  failed: ReadonlyMap<number, string>,
): readonly BatchFailure[] {
  if (failed.size === 0) return [];
  return push.datasets.flatMap((dataset, batch) => {
    const message = failed.get(dataset);
    return message === undefined ? [] : [{ batch, code: Code.InvalidArgument, message }];
  });
}
