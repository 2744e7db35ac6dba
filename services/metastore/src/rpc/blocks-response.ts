import { create } from "@bufbuild/protobuf";
import { PackedBlockList, blockMetaMemoryBytes, blockMetaToWire } from "@hearth/block";
import { deletionToWire } from "@hearth/block/deletions";
import {
  BlockDeletionsSchema,
  type QueryMetadataResponse,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { type Stepwise, ByteCache } from "@hearth/runtime";
import type { MatchingBlock } from "../state/metadata-query.ts";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import type { Partition } from "../block-index/partition.ts";

/**
 * Builds the response to `QueryMetadata`. It lists each deletion once, and maps each affected block
 * to positions in that list.
 *
 * @param form - the cache that turns blocks into messages, or an empty list to pack them into.
 */
export function* blocksResponse(
  blocks: readonly MatchingBlock[],
  form: WireBlocks | PackedBlockList,
): Stepwise<QueryMetadataResponse> {
  const response = create(QueryMetadataResponseSchema);
  const positions = new Map<number, number>();
  for (const [position, block] of blocks.entries()) {
    yield;
    if (form instanceof PackedBlockList) form.add(block.read());
    else response.blocks.push(form.of(block));
    if (block.deletions.length === 0) continue;
    for (const deletion of block.deletions) {
      if (!positions.has(deletion.number))
        positions.set(deletion.number, response.deletions.push(deletionToWire(deletion)) - 1);
    }
    const deletions = block.deletions.map(({ number }) => positions.get(number)!);
    response.blockDeletions.push(create(BlockDeletionsSchema, { block: position, deletions }));
  }
  if (form instanceof PackedBlockList) response.packedBlocks = form.bytes();
  return response;
}

/**
 * Caches the protobuf metadata messages of recently queried blocks. Caching works well because a
 * block's metadata never changes, and the same queries are repeated with slightly shifted time
 * ranges. The messages are shared between callers, so they must not be modified. Callers in the
 * same process may compare them by identity.
 */
export class WireBlocks {
  readonly #kept: ByteCache<WireBlockMeta>;
  /**
   * Assigns each partition object a unique number for use in cache keys. Restoring or rebuilding a
   * partition changes its row numbers, which makes its cache entries stale. However, both
   * operations create a new partition object, so the keys change and the stale entries are never
   * hit.
   */
  readonly #partitions = new WeakMap<Partition, number>();
  #partitionCount = 0;

  constructor(budgetBytes: number) {
    this.#kept = new ByteCache(budgetBytes);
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
