import { type BlockMeta, isDerived } from "@hearth/block";
import { mapAhead, ulidTimeMs } from "@hearth/runtime";
import type { BlockPlace } from "../../block-index/block-place.ts";
import type { ObjectRejection } from "../../bucket/classify-object.ts";
import { CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import { isUnwanted } from "../../planning/removals.ts";
import { oldestMsOf } from "./choose-blocks.ts";
import type { RebuildRun } from "./rebuild-run.ts";

/** A rebuild holds one of these for each block of a shard, so keep it small. */
export interface FoundBlock extends BlockPlace {
  /** The block can only overlap those that have an ID from this time or later. */
  readonly oldestMs: number;
  /** The tenants of a segment. */
  readonly tenants: readonly string[] | undefined;
}

/** The metadata of a registered block cannot be read. Without a failure, its object is missing. */
export interface FaultyBlock extends BlockPlace {
  readonly readFailure: ObjectRejection | undefined;
}

export interface ShardContent {
  readonly blocks: FoundBlock[];
  readonly faulty: FaultyBlock[];
  /**
   * Unknown objects that nobody needs: rollups, which may be outdated and can be built again, and
   * merges of sources that have all expired or were deleted.
   */
  readonly unwanted: BlockPlace[];
}

/**
 * Reads the metadata of the blocks in which a shard's index and bucket differ, and of the
 * registered blocks that may overlap them.
 */
export async function readShard(run: RebuildRun, differences: readonly BlockPlace[]): Promise<ShardContent> {
  const { index } = run.deps.state();
  const content: ShardContent = { blocks: [], faulty: [], unwanted: [] };
  await readInto(content, run, differences);
  const { shard } = differences[0]!;
  const read = new Set(
    [...content.blocks, ...content.faulty].filter(({ id }) => index.has(id)).map(({ id }) => id),
  );
  const sinceMs = content.blocks.reduce((min, { oldestMs }) => Math.min(min, oldestMs), Infinity);
  const isWanted = (block: BlockPlace) => block.shard === shard && !isDerived(block) && !read.has(block.id);
  await readInto(content, run, await run.compute(index.findPlaces(sinceMs, isWanted)));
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
  run: RebuildRun,
  blocks: readonly BlockPlace[],
): Promise<void> {
  const { index, compaction } = run.deps.state();
  const isDropped = (id: string): boolean =>
    compaction.tombstones.isPresent(id) && isUnwanted({ index, compaction }, id);
  const read = async (block: BlockPlace) => ({ block, outcome: await run.read(block) });
  for await (const { block, outcome } of mapAhead(blocks, CONCURRENT_META_READS, read)) {
    run.report.read++;
    if (outcome.type === "read") {
      const found = foundBlock(block, outcome.meta);
      const sources = outcome.meta.origin?.sources ?? [];
      const isNeedless = isDerived(found) || (sources.length > 0 && sources.every(isDropped));
      if (isNeedless && !index.has(block.id)) content.unwanted.push(found);
      else if (!isDerived(found)) content.blocks.push(found);
      continue;
    }
    const readFailure = outcome.type === "rejected" ? outcome.rejection : undefined;
    const isRegistered = index.has(block.id);
    if (isRegistered) content.faulty.push({ ...block, readFailure });
    // A segment needs no metadata to tell what it stems from.
    if (isRegistered && block.level === 0)
      content.blocks.push({
        ...block,
        oldestMs: ulidTimeMs(block.id),
        tenants: tenantsOf(index.summary(block.id)!),
      });
    if (readFailure && (readFailure.kind === "unreadable" || !compaction.isKnown(block.id)))
      run.noteProblem(readFailure);
  }
}

function foundBlock({ id, tenant, shard, sizeBytes }: BlockPlace, meta: BlockMeta): FoundBlock {
  const { level } = meta;
  const tenants = level === 0 ? tenantsOf(meta) : undefined;
  return { id, tenant, shard, level, sizeBytes, oldestMs: oldestMsOf(meta), tenants };
}
