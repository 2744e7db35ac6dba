import { ulidTimeMs } from "@hearth/runtime";

import type { BlockMeta } from "./block-meta.ts";

type Place = Pick<BlockMeta, "id" | "tenant" | "shard" | "level">;

/**
 * Returns whether compaction may have moved the profiles of `source` into `block`, in any number of
 * steps. An output has the shard of its sources, and its ID has the time of the newest one. A merge
 * raises the level, and a rewrite (which only drops deleted rows) keeps both level and time.
 */
export function mayBeSuccessorOf(block: Place, source: Place): boolean {
  if (block.shard !== source.shard || (source.level > 0 && block.tenant !== source.tenant)) return false;
  const laterMs = ulidTimeMs(block.id) - ulidTimeMs(source.id);
  return block.level > source.level ? laterMs >= 0 : block.level === source.level && laterMs === 0;
}
