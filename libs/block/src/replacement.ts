import { ulidTimeMs } from "@hearth/runtime";

import type { BlockMeta } from "./block-meta.ts";
import { compareKinds } from "./block-kind.ts";

type Place = Pick<BlockMeta, "id" | "tenant" | "shard" | "kind">;

/**
 * Returns whether compaction may have moved the profiles of `source` into `block`, in any number of
 * steps. An output has the shard of its sources, and its ID has the time of the newest one. A merge
 * gives a later kind, and a rewrite (which only drops deleted rows) keeps both kind and time.
 */
export function mayHaveReplaced(block: Place, source: Place): boolean {
  if (block.shard !== source.shard || (source.kind.type !== "segment" && block.tenant !== source.tenant))
    return false;
  const laterMs = ulidTimeMs(block.id) - ulidTimeMs(source.id);
  const order = compareKinds(block.kind, source.kind);
  return order > 0 ? laterMs >= 0 : order === 0 && laterMs === 0;
}
