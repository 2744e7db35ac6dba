import { MAX_LEVEL } from "../../compaction/compaction-settings.ts";
import type { OutputGroup } from "./output-group.ts";

/**
 * An {@link OutputGroup} whose source level may still be unknown. The level can be unknown when
 * none of the group's source blocks remain in the bucket.
 */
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
 * therefore look for another group that shares a source block, and copy that group's source level.
 * This matters because the planner only compares groups that have the same source level.
 *
 * If no other group shares a source, we assume that the sources were one level below the outputs. A
 * wrong guess can cause needless warnings about duplicate rows.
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
