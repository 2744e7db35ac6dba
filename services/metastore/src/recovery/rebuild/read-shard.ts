import type { BlockMeta } from "@hearth/block";
import { mapUnordered, ulidTimeMs } from "@hearth/runtime";
import type { BlockRef } from "../../block-index/block-ref.ts";
import { type ObjectRejection, CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import { isUnwanted } from "../../planning/removals.ts";
import { oldestMsOf } from "./choose-blocks.ts";
import type { RebuildContext } from "./rebuild-context.ts";

/** An index rebuild holds one of these for each block of a shard, so keep it small. */
export interface FoundBlock extends BlockRef {
  /** The block can only share profiles with blocks that have an ID from this time or later. */
  readonly oldestMs: number;
  /** The tenants of a segment. */
  readonly tenants: readonly string[] | undefined;
  /** The times of a segment's first and last profile, if its metadata could be read. */
  readonly times?: Pick<BlockMeta, "minTimeMs" | "maxTimeMs"> | undefined;
}

/** A registered block whose metadata cannot be read. Without `readFailure`, it is missing. */
export interface FaultyBlock extends BlockRef {
  readonly readFailure: ObjectRejection | undefined;
}

export interface ShardContent {
  readonly blocks: FoundBlock[];
  readonly faulty: FaultyBlock[];
  /**
   * Objects that the index doesn't list and nobody needs: rollups (downsampled copies), until
   * `restoreRollups` finds them valid, and merges of sources that have all expired or were deleted.
   */
  readonly unwanted: BlockRef[];
  /** Objects that the index doesn't know, and whose metadata cannot be used. */
  readonly unusable: (BlockRef & Pick<ObjectRejection, "reason">)[];
}

/**
 * Reads the metadata of the blocks in which a shard's index and bucket differ, and of the
 * registered blocks that may overlap them.
 */
export async function readShard(
  context: RebuildContext,
  differences: readonly BlockRef[],
): Promise<ShardContent> {
  const { index } = context.deps.state();
  const content: ShardContent = { blocks: [], faulty: [], unwanted: [], unusable: [] };
  await readInto(content, context, differences);
  const { shard } = differences[0]!;
  const read = new Set(
    [...content.blocks, ...content.faulty].filter(({ id }) => index.has(id)).map(({ id }) => id),
  );
  const sinceMs = content.blocks.reduce((min, { oldestMs }) => Math.min(min, oldestMs), Infinity);
  const isWanted = (block: BlockRef) =>
    block.shard === shard && block.kind.type !== "rollup" && !read.has(block.id);
  await readInto(content, context, await context.compute(index.findRefs(sinceMs, isWanted)));
  return content;
}

export function tenantsOf({
  datasets,
}: {
  readonly datasets: readonly { readonly tenant: string }[];
}): string[] {
  return [...new Set(datasets.map(({ tenant }) => tenant))];
}

async function readInto(
  content: ShardContent,
  context: RebuildContext,
  blocks: readonly BlockRef[],
): Promise<void> {
  const { index, compaction } = context.deps.state();
  const isDropped = (id: string): boolean =>
    compaction.tombstones.isPresent(id) && isUnwanted({ index, compaction }, id);
  const read = async (block: BlockRef) => ({ block, outcome: await context.read(block) });
  for await (const { block, outcome } of mapUnordered(blocks, CONCURRENT_META_READS, read)) {
    context.report.read++;
    if (outcome.type === "read") {
      const found = foundBlock(block, outcome.meta);
      const sources = outcome.meta.origin?.sources ?? [];
      const isNeedless = found.kind.type === "rollup" || (sources.length > 0 && sources.every(isDropped));
      if (isNeedless && !index.has(block.id)) content.unwanted.push(found);
      else if (found.kind.type !== "rollup") content.blocks.push(found);
      continue;
    }
    const readFailure = outcome.type === "rejected" ? outcome.rejection : undefined;
    const isRegistered = index.has(block.id);
    if (isRegistered) content.faulty.push({ ...block, readFailure });
    // A segment has no sources to look up, so its index entry can stand in for its metadata.
    if (isRegistered && block.kind.type === "segment")
      content.blocks.push({
        ...block,
        oldestMs: ulidTimeMs(block.id),
        tenants: tenantsOf(index.summary(block.id)!),
      });
    if (readFailure && (readFailure.kind === "unreadable" || !compaction.isKnown(block.id)))
      context.noteProblem(readFailure);
    if (readFailure && readFailure.kind !== "unreadable" && !compaction.isKnown(block.id))
      content.unusable.push({ ...block, reason: readFailure.reason });
  }
}

function foundBlock({ id, tenant, shard, sizeBytes }: BlockRef, meta: BlockMeta): FoundBlock {
  const { kind, minTimeMs, maxTimeMs } = meta;
  const times = kind.type === "segment" ? { minTimeMs, maxTimeMs } : undefined;
  const tenants = kind.type === "segment" ? tenantsOf(meta) : undefined;
  return { id, tenant, shard, kind, sizeBytes, oldestMs: oldestMsOf(meta), tenants, times };
}
