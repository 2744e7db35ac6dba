/**
 * A segment that collects pushes of one shard: their batches, grouped by dataset, and the callers
 * that wait for a response. Batches are not decoded until a worker thread builds the segment.
 */
import type { SegmentDataset } from "@hearth/block";
import { Code } from "@hearth/errors";

/** Profiles of one tenant and service. */
export interface Batch {
  readonly serviceName: string;
  /** Profile columns, encoded by `@hearth/profile`. */
  readonly columns: Uint8Array;
}

/** Batches of one tenant and shard. */
export interface Push {
  readonly tenant: string;
  /** At least 1. */
  readonly shard: number;
  readonly batches: readonly Batch[];
}

/** The reason why a batch is not stored. */
export interface BatchFailure {
  /** Index in the batches of the push. */
  readonly batch: number;
  readonly code: Code;
  readonly message: string;
}

/** A push that waits until its segment is stored. Its columns are in the segment's datasets. */
export interface WaitingPush {
  readonly tenant: string;
  readonly sizeBytes: number;
  /** For each batch, the index of its dataset. */
  readonly datasets: readonly number[];
  readonly answer: PromiseWithResolvers<readonly BatchFailure[]>;
}

export interface ClosedSegment {
  readonly shard: number;
  readonly sizeBytes: number;
  readonly datasets: readonly SegmentDataset[];
  readonly pushes: readonly WaitingPush[];
}

/** Memory overhead of a batch. Counting it keeps empty batches from bypassing the size limits. */
const BATCH_OVERHEAD_BYTES = 256;

/** Returns the size of a push, as counted by the limits of segments and of waiting pushes. */
export function pushSizeBytes(push: Push): number {
  return push.batches.reduce((sum, { columns }) => sum + columns.length + BATCH_OVERHEAD_BYTES, 0);
}

/** The segment that receives new pushes of a shard. */
export class OpenSegment {
  readonly shard: number;
  /** Monotonic time. */
  readonly openedAtMs: number;
  #sizeBytes = 0;
  readonly #datasets: (SegmentDataset & { readonly batches: Uint8Array[] })[] = [];
  /** Indexes in `#datasets` by tenant and service. */
  readonly #index = new Map<string, Map<string, number>>();
  readonly #pushes: WaitingPush[] = [];

  constructor(shard: number, openedAtMs: number) {
    this.shard = shard;
    this.openedAtMs = openedAtMs;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Adds a push. The result resolves when the segment is stored. */
  add(push: Push): Promise<readonly BatchFailure[]> {
    const datasets = push.batches.map((batch) => this.#addBatch(push.tenant, batch));
    const sizeBytes = pushSizeBytes(push);
    const answer = Promise.withResolvers<readonly BatchFailure[]>();
    this.#pushes.push({ tenant: push.tenant, sizeBytes, datasets, answer });
    this.#sizeBytes += sizeBytes;
    return answer.promise;
  }

  /** Nothing may be added afterwards. */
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
 * Returns the failed batches of a push whose segment is stored.
 *
 * @param failed - error messages of datasets that could not be built, by their index.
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
