import type { BlockMeta, SourceFault } from "@hearth/block";

import type { CompactionJob, DroppedRows, StoredBlock } from "../jobs/job.ts";

/** The result of merging a job's source blocks. */
export type Merged =
  | ({
      readonly type: "merged";
      /** The output blocks, at most one per tenant. */
      readonly outputs: readonly MergedOutput[];
    } & DroppedRows)
  /** Some source blocks are missing or corrupt. */
  | { readonly type: "faults"; readonly faults: readonly SourceFault[] };

export interface MergedOutput {
  readonly meta: BlockMeta;
  readonly content: Content;
}

/** The bytes of a block, in memory or in a temporary file. */
export type Content =
  | { readonly type: "memory"; readonly bytes: Uint8Array }
  | { readonly type: "file"; readonly path: string };

export interface Merger {
  /**
   * Merges the source blocks of a job and passes the result to `use`.
   *
   * @param use - a callback that consumes the result. Any temporary output files are removed as
   *   soon as the callback has finished.
   * @returns the value returned by `use`.
   * @throws any error thrown by `use`, the signal's reason if it is aborted, or any merge error
   *   that cannot be expressed as a `Merged` result.
   */
  merge<T>(job: CompactionJob, use: (merged: Merged) => Promise<T>, signal: AbortSignal): Promise<T>;
  /** Reads blocks back from the bucket, and returns those that it cannot prove to be intact. */
  verify(blocks: readonly StoredBlock[], signal: AbortSignal): Promise<SourceFault[]>;
}
