import type { BlockOrigin } from "@hearth/block";

/** The length of a block ID in characters. */
const ID_LENGTH = 26;

/** The metadata that the rebuild needs for a block produced by compaction (level 1 or higher). */
export interface MergedBlock {
  readonly id: string;
  readonly shard: number;
  /** The block's compaction level, which is at least 1. */
  readonly level: number;
  readonly tenant: string;
  /** The timestamp of the earliest profile in the block. */
  readonly minTimeMs: number;
  /**
   * Information about how the block was produced, or undefined if the block does not record its
   * sources.
   */
  readonly origin: PackedOrigin | undefined;
  /**
   * See `BlockOrigin.deletionsApplied`. Of two runs of a job, the later never has a lower number.
   */
  readonly deletionsApplied?: number;
}

/**
 * A compact representation of a block's origin. Size matters because the rebuild keeps every
 * block's origin in memory. For a block with twenty sources, joining the source IDs into a single
 * string halves their memory use.
 */
export interface PackedOrigin {
  /** The IDs of the source blocks, sorted and concatenated without separators. */
  readonly sources: string;
  readonly outputCount: number;
  /**
   * If the block is the result of a rewrite that dropped deleted rows, this is the number of the
   * last deletion applied. If the block is the result of a merge, this is 0. A rewritten block has
   * the same level as its source, but a higher deletion number.
   */
  readonly rewrite: number;
}

/** The outputs of one compaction job that are present in the bucket. */
export interface OutputGroup {
  /** The compaction level of the job's output blocks. */
  readonly level: number;
  /**
   * The level of the source blocks. For a merge, this is one level below the outputs. For a
   * rewrite, it is the same as the output's level. For a tier job, it is either the highest merge
   * level or the level of a finer tier.
   */
  readonly sourceLevel: number;
  /** The IDs of the source blocks that still exist in the bucket. */
  readonly present: readonly string[];
  /** The IDs of the source blocks that are no longer in the bucket. */
  readonly missing: readonly string[];
  /**
   * The job's output blocks. The list is never empty, and normally has one block per tenant. A
   * tenant has several blocks only if another version of Hearth reran the job and encoded the same
   * rows differently.
   */
  readonly outputs: readonly MergedBlock[];
  /** See {@link PackedOrigin.rewrite}. */
  readonly rewrite: number;
  /** Whether all of the job's outputs, one per tenant, exist in the bucket. */
  readonly isComplete: boolean;
  readonly smallestId: string;
}

/**
 * Converts a block's origin to its compact representation. `origin.sources` does not have to be
 * sorted.
 */
export function packOrigin(origin: BlockOrigin): PackedOrigin {
  return {
    rewrite: origin.isRewrite ? (origin.deletionsApplied ?? 0) : 0,
    sources: [...new Set(origin.sources)].toSorted().join(""),
    outputCount: origin.outputCount,
  };
}

export function unpackSources({ sources }: PackedOrigin): string[] {
  return Array.from({ length: sources.length / ID_LENGTH }, (_, at) =>
    sources.slice(at * ID_LENGTH, (at + 1) * ID_LENGTH),
  );
}
