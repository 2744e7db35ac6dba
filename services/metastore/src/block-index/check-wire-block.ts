import { blockMetaFromWire, type BlockMeta } from "@hearth/block";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { blockRefusal } from "./check-block.ts";

/** The result of validating a block: either the valid block or the reason it was refused. */
export type CheckedBlock =
  | { readonly type: "valid"; readonly block: BlockMeta }
  | { readonly type: "refused"; readonly id: string; readonly reason: string };

/**
 * Decodes and validates a block's metadata. Problems are reported in the result rather than thrown.
 */
export function checkWireBlock(wire: WireBlockMeta): CheckedBlock {
  let block;
  try {
    block = blockMetaFromWire(wire);
  } catch {
    return { type: "refused", id: shortId(wire.id), reason: "the metadata is damaged" };
  }
  const reason = blockRefusal(block);
  return reason ? { type: "refused", id: shortId(wire.id), reason } : { type: "valid", block };
}

/**
 * Truncates a block ID so that it can be included in a refusal. An invalid ID can be arbitrarily
 * long, so we keep only enough characters to identify the block.
 */
function shortId(id: string): string {
  return id.slice(0, 64).toWellFormed();
}
