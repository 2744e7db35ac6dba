import { MAX_LEVEL } from "../../compaction/compaction-settings.ts";
import type { OutputGroup } from "./output-group.ts";

/** A group whose source level may be unknown because all its sources are gone. */
export type UnsettledGroup = Omit<OutputGroup, "sourceLevel"> & {
  readonly sourceLevel: number | undefined;
};

/**
 * Returns the levels that the sources of a block can have, in ascending order. All sources of a
 * block have the same level.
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
 * A tier block does not record whether it was built from merged blocks or from a finer tier, so we
 * take the level from another group that shares one of its sources. Such groups must have the same
 * source level, because the planner only compares groups within a level. If no other group tells us
 * the level, we assume the level just below the outputs. A wrong guess can cause blocks to be
 * reported as doubtful unnecessarily.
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
