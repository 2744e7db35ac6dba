import type { ServiceCounts } from "@hearth/block";

/**
 * The ID, tenant, shard, level and size of a block. This is all that the compaction planner needs
 * to know about the block.
 */
export interface BlockRef {
  readonly id: string;
  /** The tenant that owns the block, or an empty string if the block is a segment. */
  readonly tenant: string;
  readonly shard: number;
  readonly level: number;
  readonly sizeBytes: number;
}

/** Copies the fields of a {@link BlockRef} out of a larger object. */
export function refOf({ id, tenant, shard, level, sizeBytes }: BlockRef): BlockRef {
  return { id, tenant, shard, level, sizeBytes };
}

/**
 * What the state machine needs to know about a job's source in order to size the job, and to
 * check its outputs.
 */
export interface BlockSummary extends BlockRef {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly datasets: readonly ServiceCounts[];
}
