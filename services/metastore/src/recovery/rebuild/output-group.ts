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
   * Describes how the block was produced. It is undefined if the block does not record its sources.
   */
  readonly origin: PackedOrigin | undefined;
}

/**
 * A compact representation of a block's origin. Size matters because the rebuild holds the origins
 * of all blocks in memory. Joining twenty source IDs into a single string halves the memory they
 * use.
 */
export interface PackedOrigin {
  /** The IDs of the source blocks, sorted and concatenated without separators. */
  readonly sources: string;
  readonly outputCount: number;
  /**
   * If the block was rewritten to drop deleted rows, this is the sequence number of the last
   * deletion applied to it. A rewritten block has the same level as its source, but a higher
   * deletion number. The value is 0 for a block produced by a merge.
   */
  readonly rewrite: number;
}

/** The outputs of one compaction job that are present in the bucket. */
export interface OutputGroup {
  /** Level of the outputs. */
  readonly level: number;
  /**
   * The level of the source blocks. For a merge, this is one level below the outputs. For a
   * rewrite, it is the same as the output's level. For a tier job, it is either the highest merge
   * level or the level of a finer tier.
   */
  readonly sourceLevel: number;
  /** Sources that exist in the bucket. */
  readonly present: readonly string[];
  /** Sources that no longer exist. */
  readonly missing: readonly string[];
  /**
   * The job's output blocks. The list is never empty, and normally has one block per tenant. A
   * tenant has more only if a different version of Hearth reran the job and encoded the same rows
   * differently.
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
