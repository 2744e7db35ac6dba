import { blockMetaFromWire, type BlockMeta } from "@hearth/block";
import { ByteReader } from "@hearth/columns";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import type { NewBlock } from "./block-record.ts";
import { blockRejection } from "./check-block.ts";

/** The result of validating a block: either the valid block or the reason it was rejected. */
export type CheckedBlock<Block extends NewBlock = BlockMeta> =
  | { readonly type: "valid"; readonly block: Block }
  | { readonly type: "rejected"; readonly id: string; readonly reason: string };

const CORRUPT = "the metadata is corrupt";

/**
 * Decodes and validates a block's metadata. Problems are reported in the result rather than thrown.
 */
export function checkWireBlock(wire: WireBlockMeta): CheckedBlock {
  let block;
  try {
    block = blockMetaFromWire(wire);
  } catch {
    return rejected(wire.id, CORRUPT);
  }
  return checked(block);
}

/**
 * Like {@link checkWireBlock}, for metadata in the compact encoding of `packBlockMeta`.
 *
 * @param decode - `unpackBlockMeta`, or `openBlockMeta` to leave counts and sections unchecked.
 */
export function checkPackedBlock<Block extends NewBlock>(
  packed: Uint8Array,
  decode: (packed: Uint8Array) => Block,
): CheckedBlock<Block> {
  let block;
  try {
    block = decode(packed);
  } catch {
    return rejected(packedBlockId(packed), CORRUPT);
  }
  return checked(block);
}

function checked<Block extends NewBlock>(block: Block): CheckedBlock<Block> {
  const reason = blockRejection(block);
  return reason ? rejected(block.id, reason) : { type: "valid", block };
}

/** Returns the ID with which packed metadata starts, even if the rest is corrupt. */
export function packedBlockId(packed: Uint8Array): string {
  try {
    return new ByteReader(packed).string();
  } catch {
    return "";
  }
}

/** An invalid ID can be arbitrarily long, so a rejection keeps only enough of it to identify it. */
function rejected(id: string, reason: string): CheckedBlock<never> {
  return { type: "rejected", id: id.slice(0, 64).toWellFormed(), reason };
}
