/**
 * If we cannot read a registered block, we don't know its lineage. It can still leave the index
 * without an operator's consent, provided that the index shows in another way that nothing is lost.
 */
import { isDerived, maySucceed, tierOfLevel } from "@hearth/block";
import { mapAhead, ulidTimeMs } from "@hearth/runtime";
import type { BlockPlace, BlockSummary } from "../../block-index/block-place.ts";
import { tombstonesIn } from "../../block-index/tombstone-records.ts";
import { CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import { MAX_LEVEL } from "../../compaction/compaction-settings.ts";
import { chooseBlocks } from "./choose-blocks.ts";
import type { FoundBlock } from "./read-shard.ts";
import type { RebuildRun } from "./rebuild-run.ts";

/**
 * An older index may not know yet that a block was merged or deleted. Returns the block that has
 * its profiles now, an empty list if they are not needed, or undefined if they may be lost.
 *
 * @param unknown - the merged blocks of its tenant and shard that the index doesn't know.
 */
export async function unknownSuccessors(
  run: RebuildRun,
  block: BlockPlace,
  unknown: readonly FoundBlock[],
): Promise<FoundBlock[] | undefined> {
  if (isDerived(block) || run.deps.state().deletions.touched.get(block.id)?.isCovered) return [];
  const timeMs = ulidTimeMs(block.id);
  for (const other of unknown.filter((one) => one.oldestMs <= timeMs && maySucceed(one, block))) {
    // After several steps, we can only judge by the times.
    if (other.level !== block.level + 1) return [other];
    const { origin } = (await run.readAgain(other)).meta;
    // The source may be a rewrite of the block, which has the same time.
    if (origin?.isRewrite || origin?.sources.some((id) => ulidTimeMs(id) === timeMs)) return [other];
  }
  return undefined;
}

/**
 * Returns the sources that can take the place of a merged block, or undefined unless they have
 * all its rows. A source that is faulty too can be replaced with its own sources.
 */
export async function intactSources(run: RebuildRun, block: BlockPlace): Promise<string[] | undefined> {
  const { index, compaction } = run.deps.state();
  const { tombstones } = compaction;
  const rowsOf = ({ datasets }: Pick<BlockSummary, "datasets">): number =>
    datasets.reduce((sum, { tenant, profileCount }) => sum + (tenant === block.tenant ? profileCount : 0), 0);
  const wantedRows = rowsOf(index.summary(block.id) ?? { datasets: [] });
  const isSum = (tierOfLevel(block.level)?.resolutionMs ?? 0) > 0;
  const sources = [];
  // The loop also visits what it adds.
  const faulty = new Map([[block.id, block.level]]);
  for (const [id, level] of faulty) {
    const records = [...tombstones.presentRecords()].filter(
      ({ cause, successors }) => cause === "replaced" && successors.includes(id),
    );
    const partial = [...tombstones.partial()].filter(({ successors }) => successors.includes(id));
    const direct = [...tombstonesIn(records), ...partial];
    // A sum has fewer rows than its sources, so counting them would not show that one is lost.
    if (direct.length === 0 && isSum && level >= MAX_LEVEL) return undefined;
    const read = async (source: BlockPlace) => ({ source, outcome: await run.read(source) });
    for await (const { source, outcome } of mapAhead(direct, CONCURRENT_META_READS, read)) {
      if (outcome.type !== "read") faulty.set(source.id, source.level);
      else if (rowsOf(outcome.meta) > 0) sources.push({ ...outcome.meta, trust: "sound" as const });
    }
  }
  // After an earlier rebuild, the tombstones may be mere leftovers, or repeat each other.
  const { chosen } = await run.compute(chooseBlocks(sources));
  const rows = sources.reduce((sum, source) => sum + (chosen.has(source.id) ? rowsOf(source) : 0), 0);
  return rows > 0 && rows >= wantedRows ? [...chosen] : undefined;
}

/** Returns whether `block` may repeat profiles of a block whose lineage we cannot read. */
export function mayOverlap(block: FoundBlock, faulty: BlockPlace): boolean {
  return (
    block.oldestMs <= ulidTimeMs(faulty.id) && (block.level <= faulty.level || maySucceed(block, faulty))
  );
}
