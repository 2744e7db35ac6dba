import type { BucketHandle } from "@hearth/object-store";
import type { Failure } from "@hearth/worker-pool";
import type { BlockParcel } from "./block-exchange.ts";

/** A message from the main thread to a query worker. */
export type ToWorker =
  /**
   * `request` is an encoded `hearth.query.v1.InvokeRequest`, whose blocks are only those that the
   * thread does not know yet.
   */
  | {
      readonly type: "invoke";
      readonly id: number;
      readonly request: Uint8Array;
      readonly blocks: Omit<BlockParcel, "unknown">;
    }
  | { readonly type: "cancel"; readonly id: number; readonly reason: Failure }
  | { readonly type: "close" };

/** The response to an `invoke` message. `response` is an encoded `InvokeResponse`. */
export type FromWorker =
  | { readonly type: "answer"; readonly id: number; readonly response: Uint8Array }
  | { readonly type: "failure"; readonly id: number; readonly failure: Failure };

/** Passed to a query worker as `workerData`. */
export interface QueryWorkerSettings {
  readonly bucket: BucketHandle;
  /** Memory for sections and shared tables together. */
  readonly cacheBytes: number;
  readonly readAhead: number;
}
