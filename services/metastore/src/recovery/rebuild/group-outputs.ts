import { unpackSources, type MergedBlock, type OutputGroup } from "./output-group.ts";
import { settleSourceLevels, sourceLevelsOf, type UnsettledGroup } from "./source-levels.ts";

/**
 * Groups a shard's compaction outputs by the job that produced them. Returns the groups indexed by
 * the level of their sources.
 *
 * An output is skipped if it lists a source with an impossible level, such as a level above the
 * output's. Trusting such metadata could make two blocks supersede each other.
 *
 * @param levelOf - returns the level of a block, or undefined if the block is not in the bucket.
 */
export function groupOutputs(
  blocks: Iterable<MergedBlock>,
  levelOf: (id: string) => number | undefined,
): ReadonlyMap<number, readonly OutputGroup[]> {
  const byOrigin = new Map<string, MergedBlock[]>();
  for (const block of blocks) {
    if (!block.origin || block.origin.sources === "") continue;
    const { outputCount, rewrite, sources } = block.origin;
    const key = `${block.level}/${outputCount}/${rewrite}/${sources}`;
    const outputs = byOrigin.get(key);
    if (outputs) outputs.push(block);
    else byOrigin.set(key, [block]);
  }
  const groups = [...byOrigin.values()].flatMap((outputs) => groupOf(outputs, levelOf));
  return Map.groupBy(settleSourceLevels(groups), ({ sourceLevel }) => sourceLevel);
}

/**
 * Builds a group from outputs that share the same sources. Returns an empty array if the level of
 * any source is inconsistent with the level of the outputs. The group's `sourceLevel` is left
 * undefined if it cannot be determined yet.
 */
function groupOf(
  outputs: readonly MergedBlock[],
  levelOf: (id: string) => number | undefined,
): UnsettledGroup[] {
  const { level, origin } = outputs[0]!;
  const { rewrite } = origin!;
  const present: string[] = [];
  const missing: string[] = [];
  let levels = sourceLevelsOf({ level, rewrite });
  for (const id of unpackSources(origin!)) {
    const sourceLevel = levelOf(id);
    if (sourceLevel === undefined) {
      missing.push(id);
      continue;
    }
    if (!levels.includes(sourceLevel)) return [];
    levels = [sourceLevel];
    present.push(id);
  }
  const tenants = new Set(outputs.map(({ tenant }) => tenant));
  const sorted = outputs.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const isComplete = tenants.size === origin!.outputCount;
  const smallestId = sorted[0]!.id;
  const sourceLevel = levels.length === 1 ? levels[0] : undefined;
  return [{ level, sourceLevel, rewrite, present, missing, outputs: sorted, isComplete, smallestId }];
}
