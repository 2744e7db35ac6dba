import { blockMetaMemoryBytes, blockMetaToWire } from "@hearth/block";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { RecentMap } from "@hearth/runtime";
import type { MatchingBlock } from "../../state/metadata-query.ts";
import type { Partition } from "../../block-index/partition.ts";

/**
 * Caches the protobuf metadata messages of recently queried blocks. Caching works well because a
 * block's metadata never changes, and the same queries are repeated with slightly shifted time
 * ranges. The messages are shared between callers, so they must not be modified. Callers in the
 * same process may compare them by identity.
 */
export class WireBlocks {
  readonly #kept: RecentMap<string, WireBlockMeta>;
  /**
   * Assigns each partition object a unique number for use in cache keys. Restoring or rebuilding a
   * partition changes its row numbers, which makes its cache entries stale. However, both
   * operations create a new partition object, so the keys change and the stale entries are never
   * hit.
   */
  readonly #partitions = new WeakMap<Partition, number>();
  #partitionCount = 0;

  constructor(budgetBytes: number) {
    this.#kept = new RecentMap(budgetBytes);
  }

  of(block: MatchingBlock): WireBlockMeta {
    const key = `${this.#numberOf(block.partition)}/${block.row}/${block.selection}`;
    const kept = this.#kept.get(key);
    if (kept) return kept;
    const wire = blockMetaToWire(block.read());
    this.#kept.set(key, wire, blockMetaMemoryBytes(wire));
    return wire;
  }

  #numberOf(partition: Partition): number {
    let number = this.#partitions.get(partition);
    if (number === undefined) this.#partitions.set(partition, (number = this.#partitionCount++));
    return number;
  }
}
