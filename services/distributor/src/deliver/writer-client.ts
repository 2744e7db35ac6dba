import type { MessageInitShape } from "@bufbuild/protobuf";
import type { PushRequestSchema, PushResponse } from "@hearth/proto/hearth/segmentwriter/v1";
import type { Batch } from "../prepare/batch.ts";

/** An RPC client for a single segment writer. */
export interface SegmentWriterClient {
  /** Stores the batches. The call may take over their buffers, so do not read them again. */
  push(request: MessageInitShape<typeof PushRequestSchema>, signal: AbortSignal): Promise<PushResponse>;
}

export interface KnownWriter {
  /** The writer's ID. Its numeric suffix determines the order of the writers (see `slotTable`). */
  readonly id: string;
  readonly address: string;
  readonly client: SegmentWriterClient;
  /** Returns false if the writer seems to be unavailable. Such writers are tried last. */
  readonly isAvailable?: () => boolean;
}

/** A shard and the segment writers that may receive its batches, preferred writer first. */
export interface ShardWriters {
  readonly shard: number;
  readonly writers: readonly KnownWriter[];
}

/** Decides which shard a batch belongs to. */
export interface Router {
  /**
   * Returns the shard for a batch, along with the segment writers to try.
   *
   * @throws {UnavailableError} if no segment writer is known.
   */
  route(tenant: string, batch: Batch): ShardWriters;
}
