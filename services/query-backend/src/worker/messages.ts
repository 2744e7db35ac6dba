import type { BucketHandle } from "@hearth/object-store";
import type { PackedBlocks } from "./block-exchange.ts";

/** A leaf as it is sent to a query worker, which answers with an encoded `InvokeResponse`. */
export interface EncodedLeaf {
  /** An encoded `InvokeRequest` that contains only the blocks that the thread does not know yet. */
  readonly request: Uint8Array;
  readonly blocks: Omit<PackedBlocks, "unknown">;
}

/** Passed to a query worker as `workerData`. */
export interface QueryWorkerSettings {
  readonly bucket: BucketHandle;
  /** Memory for sections and shared tables together. */
  readonly cacheBytes: number;
  readonly readAhead: number;
}
