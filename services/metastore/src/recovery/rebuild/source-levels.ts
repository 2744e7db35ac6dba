import { MAX_LEVEL } from "../../compaction/compaction-settings.ts";
import type { OutputGroup } from "./output-group.ts";

/** A group whose source level may be unknown because all its sources are gone. */
export type UnsettledGroup = Omit<OutputGroup, "sourceLevel"> & {
  readonly sourceLevel: number | undefined;
};

/**
 * Returns the possible levels of a block's sources, in ascending order. All sources of one block
 * are at the same level.
 */
export function sourceLevelsOf({
  level,
  rewrite,
}: Pick<OutputGroup, "level" | "rewrite">): readonly number[] {
  if (rewrite > 0) return [level];
  const lowest = Math.min(level - 1, MAX_LEVEL);
  return Array.from({ length: level - lowest }, (_, at) => lowest + at);
}

/**
 * Fills in the source level of groups whose sources are all missing from the bucket.
 *
 * A tier block does not record whether it was built from regular blocks or from a finer tier. We
 * therefore copy the level from another group that has a source in common with it. The two groups
 * need the same source level, or the planner would never compare them. If there is no such group,
 * we assume the level just below the outputs. A wrong guess can cause needless warnings about
 * duplicate rows.
 */
export function settleSourceLevels(groups: readonly UnsettledGroup[]): OutputGroup[] {
  const known = new Map<string, number>();
  const settled: OutputGroup[] = [];
  const settle = (group: UnsettledGroup, sourceLevel: number): void => {
    settled.push({ ...group, sourceLevel });
    for (const id of [...group.present, ...group.missing]) known.set(id, sourceLevel);
  };
  let open: UnsettledGroup[] = [];
  for (const group of groups) {
    if (group.sourceLevel === undefined) open.push(group);
    else settle(group, group.sourceLevel);
  }
  while (open.length > 0) {
    const left: UnsettledGroup[] = [];
    for (const group of open) {
      const sourceLevel = group.missing.map((id) => known.get(id)).find((level) => level !== undefined);
      if (sourceLevel !== undefined && sourceLevelsOf(group).includes(sourceLevel))
        settle(group, sourceLevel);
      else left.push(group);
    }
    if (left.length === open.length) {
      const group = left.shift()!;
      settle(group, group.level - 1);
    }
    open = left;
  }
  return settled;
}
