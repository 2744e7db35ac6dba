import { maySucceed, isDerived } from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import { type BlockIndex, PARTITION_MS } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";

/**
 * Bounds the lookups for one removal. The oldest successors are kept, since they are the likeliest.
 */
const MAX_SUCCESSORS = 10_000;

/**
 * Returns the registered blocks that may have the profiles of `sources` now. If one of them is not
 * in the bucket, because that was replaced with an older copy, a source may be the last copy.
 *
 * For segments that were merged 15 minutes ago, these are the blocks of the last 15 minutes in
 * their shard. The index needs no record of what was merged into what.
 */
export function successorsOf(index: BlockIndex, sources: readonly BlockPlace[]): BlockPlace[] {
  const found = new Map<string, BlockPlace>();
  for (const group of Map.groupBy(sources, ({ shard, tenant }) => `${shard}/${tenant}`).values()) {
    const oldest = group.reduce((a, b) => (a.id < b.id ? a : b));
    for (const block of mergedSince(index, oldest)) {
      if (group.some((source) => maySucceed(block, source))) found.set(block.id, block);
      if (found.size >= MAX_SUCCESSORS) break;
    }
  }
  return [...found.values()];
}

/** Yields the merged blocks of a block's shard and tenant whose IDs are at least as recent. */
function* mergedSince(index: BlockIndex, { id, shard, tenant }: BlockPlace): Generator<BlockPlace> {
  const sinceMs = ulidTimeMs(id);
  for (const [number, partition] of index.partitions()) {
    if ((number + 1) * PARTITION_MS <= sinceMs) continue;
    // A segment is in the list of each of its tenants.
    const seen = new Set<number>();
    for (const each of tenant === "" ? partition.tenants.keys() : [tenant]) {
      const rows = partition.tenants.get(each)?.shards.get(shard);
      if (!rows) continue;
      for (
        let at = rows.lowerBound((row) => ulidTimeMs(partition.idOf(row)) < sinceMs);
        at < rows.count;
        at++
      ) {
        const row = rows.at(at);
        if (seen.has(row)) continue;
        seen.add(row);
        const block = partition.place(row);
        if (block.level > 0 && !isDerived(block)) yield block;
      }
    }
  }
}
