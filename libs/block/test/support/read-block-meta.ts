import { crc32 } from "node:zlib";
import { DataLossError } from "@hearth/errors";
import type { BlockMeta } from "../../src/block-meta.ts";
import { decodeBlockMeta } from "../../src/codec/block-meta-codec.ts";
import { decodeTrailer, TRAILER_SIZE_BYTES } from "../../src/codec/trailer.ts";

/**
 * Reads the metadata from a block that is held entirely in memory.
 *
 * @throws {DataLossError} if the object is not a block, or its trailer or metadata is corrupt.
 */
export function readBlockMeta(object: Uint8Array): BlockMeta {
  const trailer = decodeTrailer(object.subarray(-TRAILER_SIZE_BYTES));
  const bytes = object.subarray(trailer.metaOffset, trailer.metaOffset + trailer.metaSizeBytes);
  if (bytes.length !== trailer.metaSizeBytes || crc32(bytes) !== trailer.metaCrc) {
    throw new DataLossError("block: metadata is corrupt");
  }
  return decodeBlockMeta(bytes);
}
