import type { BucketHandle } from "@hearth/object-store";
import type { TaskCall } from "@hearth/worker-pool";
import type { PackedBlocks } from "./block-exchange.ts";
import type { SharedBudget } from "./thread-caches.ts";

/** A call from the main thread to a query worker. */
export type WorkerCall = LeafCall | SweepCall | PoolCall;

/** Executes a leaf (a backend's share of a query). The worker replies with a {@link LeafReply}. */
export interface LeafCall {
  readonly type: "leaf";
  /** An encoded `InvokeRequest`, without the blocks that this thread has already been sent. */
  readonly request: Uint8Array;
  readonly blocks: Omit<PackedBlocks, "unknown">;
  /** Whether the leaf is predicted to need little memory. */
  readonly isSmall: boolean;
}

export interface LeafReply {
  /** An encoded `InvokeResponse`. */
  readonly response: Uint8Array;
  /**
   * The number of stacks in the symbol table that the thread's queries share. It is used to predict
   * the memory of the thread's next leaf.
   */
  readonly sharedStackCount: number;
}

/** Drops what the caches have not needed for long. */
export interface SweepCall {
  readonly type: "sweep";
  readonly blocks: PackedBlocks;
}

/** Runs a task of another service in this process. */
export interface PoolCall {
  readonly type: "task";
  readonly task: TaskCall;
}

/** The settings that a query worker thread receives as `workerData`. */
export interface QueryWorkerSettings {
  readonly bucket: BucketHandle;
  readonly budget: SharedBudget;
  /** The thread's place in `budget`. */
  readonly threadIndex: number;
  /** The memory for which the thread sizes its tables. */
  readonly workingBytes: number;
  /** How long a query waits for the bucket when it reads debug information. */
  readonly resolveTimeoutMs: number;
}
