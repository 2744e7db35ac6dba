import { create } from "@bufbuild/protobuf";
import { PackedBlockList } from "@hearth/block";
import { deletionToWire } from "@hearth/block/deletions";
import {
  BlockDeletionsSchema,
  type QueryMetadataResponse,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import type { Stepwise } from "@hearth/runtime";
import type { MatchingBlock } from "../../state/metadata-query.ts";
import type { WireBlocks } from "./wire-blocks.ts";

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
