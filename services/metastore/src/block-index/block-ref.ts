import { type ServiceCounts, nextKind, SEGMENT, type BlockKind } from "@hearth/block";

/**
 * The ID, tenant, shard, kind and size of a block. This is all that the compaction planner needs
 * to know about the block.
 */
export interface BlockRef {
  readonly id: string;
  /** The tenant that owns the block, or an empty string if the block is a segment. */
  readonly tenant: string;
  readonly shard: number;
  readonly kind: BlockKind;
  readonly sizeBytes: number;
}

/** Copies the fields of a {@link BlockRef} out of a larger object. */
export function refOf({ id, tenant, shard, kind, sizeBytes }: BlockRef): BlockRef {
  return { id, tenant, shard, kind, sizeBytes };
}

/**
 * Summarizes a source block, so that the state machine can size a compaction job and check its
 * outputs.
 */
export interface BlockSummary extends BlockRef {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly datasets: readonly ServiceCounts[];
}

/**
 * Returns the kind to assume for an object until its metadata has been read. Its key only shows
 * whether it is a segment, which has no tenant.
 */
export function presumedKind(tenant: string): BlockKind {
  return tenant === "" ? SEGMENT : nextKind(SEGMENT);
}
