import type { BucketHandle } from "@hearth/object-store";
import type { PackedBlocks } from "./block-exchange.ts";

/**
 * The message that asks a query worker to execute a leaf. The worker replies with an encoded
 * `InvokeResponse`.
 */
export interface EncodedLeaf {
  /**
   * An encoded `InvokeRequest`. Its block list leaves out any blocks that were already sent to this
   * thread.
   */
  readonly request: Uint8Array;
  readonly blocks: Omit<PackedBlocks, "unknown">;
}

/** The settings that a query worker thread receives as `workerData`. */
export interface QueryWorkerSettings {
  readonly bucket: BucketHandle;
  /** The combined memory budget for the section cache and the shared tables. */
  readonly cacheBytes: number;
  readonly readAhead: number;
}
