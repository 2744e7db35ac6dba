/**
 * The decisions that the leader writes to the log. Each names its jobs and blocks, so it means the
 * same whichever policy chose them (see `planning/`). The state may change between planning and
 * applying. A decision that no longer fits is then skipped, and the leader plans again later.
 *
 * We don't use the protobuf messages directly, because a command with an invalid decision must
 * change nothing. All its blocks, numbers and enum strings are therefore decoded before the first
 * is applied.
 */
import type { BlockMeta, RollupPeriod, BlockKind } from "@hearth/block";
import type { JobClaim, JobBackoff } from "./job-table.ts";
import type { LeftOutBlock } from "./left-out-blocks.ts";
import type { TombstoneCause } from "../block-index/tombstone-records.ts";
import type { BlockRef } from "../block-index/block-ref.ts";

export type Decision =
  | ({ readonly type: "add-job" } & NewJob)
  /** Gives a free job to a worker under a new fencing token, or extends the lease of its holder. */
  | { readonly type: "lease-job"; readonly claim: JobClaim; readonly lease: Lease }
  /** Takes a job back from its worker. */
  | {
      readonly type: "release-job";
      readonly claim: JobClaim;
      readonly failures: number;
      readonly backoff?: JobBackoff | undefined;
    }
  /** Ends a job without a result, which frees its blocks for other jobs. */
  | { readonly type: "cancel-job"; readonly claim: JobClaim }
  | { readonly type: "complete-job"; readonly claim: JobClaim; readonly outputs: readonly BlockMeta[] }
  /**
   * Sets the note of a block that is in no job: `quarantined` keeps it out of all jobs (for
   * `reason`), `missing` does so because its object was not found, `solo` has it merged alone, and
   * `none` removes the note.
   */
  | {
      readonly type: "note-block";
      readonly block: string;
      readonly note: (typeof NOTES)[number];
      readonly reason: string;
    }
  /** Takes a block out of the index, and cancels its job. */
  | { readonly type: "drop-block"; readonly block: string; readonly cause: DropCause }
  /**
   * Gives an object a tombstone, in place of any that it has. The blocks that replace it must be
   * registered, except those of a `corrupt` block, which this takes out of the index to make way
   * for them.
   */
  | {
      readonly type: "discard-object";
      readonly ref: BlockRef;
      readonly cause: TombstoneCause;
      readonly replacements: readonly string[];
    }
  /** Notes that a rebuild has left out an object, unless the index knows it. */
  | { readonly type: "leave-out"; readonly block: Omit<LeftOutBlock, "sinceMs"> }
  /** Forgets a registered, tombstoned or left-out block. Its object is not removed. */
  | { readonly type: "forget-block"; readonly block: string }
  /** Pauses compaction and retention until the index has been compared with the bucket. */
  | { readonly type: "request-rebuild" }
  | {
      readonly type: "finish-rebuild";
      /**
       * The number of open `request-rebuild` decisions when the rebuild began. A later one needs
       * another rebuild.
       */
      readonly requestCount: number;
      /** New jobs get higher fencing tokens than this. */
      readonly lastToken: number;
      /** Whether the bucket may have unknown objects that must not be removed as orphans. */
      readonly hasLeftovers: boolean;
    }
  /** Adds a job that builds a rollup: a downsampled copy of a tenant's profiles in a period. */
  | { readonly type: "add-rollup-job"; readonly tenant: string; readonly period: RollupPeriod }
  /**
   * Registers a rollup that an index rebuild has found valid for the `sourceCount` blocks of its
   * period. It takes the place of the rollup's tombstone.
   */
  | { readonly type: "restore-rollup"; readonly rollup: BlockMeta; readonly sourceCount: number }
  /** Ends a deletion whose data is gone, or whose range was in the future. */
  | { readonly type: "end-deletion"; readonly number: number }
  /** Moves back the tombstone watermarks that a wrong clock has left in the future. */
  | { readonly type: "lower-watermarks"; readonly toMs: number };

export const WORKS = ["merge", "rewrite", "removal"] as const;
export const NOTES = ["solo", "quarantined", "missing", "none"] as const;
export const DROP_CAUSES = ["expired", "unwanted"] as const;

/** A block is `expired` by retention, or `unwanted` because it was deleted or discarded. */
export type DropCause = (typeof DROP_CAUSES)[number];

export interface NewJob {
  readonly work: (typeof WORKS)[number];
  readonly blocks: readonly string[];
  /** See `CompactionJob.targetKind`. */
  readonly targetKind?: BlockKind | undefined;
  readonly backoff?: JobBackoff | undefined;
  /** Without a lease, the job waits for a worker. */
  readonly lease?: Lease | undefined;
}

export interface Lease {
  readonly worker: string;
  /** The log time (see `Now`) at which the lease ends. */
  readonly endsMs: number;
}

/** The result of applying a list of decisions. */
export interface DecisionsRecorded {
  /** The decisions that no longer fitted the state, by their position in the list. */
  readonly skipped: readonly { readonly position: number; readonly reason: string }[];
  /** The numbers of the deletions whose data is now gone from the bucket. */
  readonly deletionsDone: readonly number[];
}
