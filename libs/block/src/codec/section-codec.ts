import { crc32 } from "node:zlib";
import { DataLossError } from "@hearth/errors";
import type { Section, SectionCodec } from "../block-meta.ts";
import { compressZstd, decompressZstd } from "./zstd.ts";

/** Sections below this size are not worth compressing. */
const COMPRESS_FROM_BYTES = 128;

/**
 * Compresses a section for storage. If the section is very small or does not shrink, `raw` is
 * returned unchanged with the codec "none".
 */
export function compressSection(
  raw: Uint8Array,
  compress = compressZstd,
): { bytes: Uint8Array; codec: SectionCodec } {
  if (raw.length >= COMPRESS_FROM_BYTES) {
    const bytes = compress(raw);
    if (bytes.length < raw.length) return { bytes, codec: "zstd" };
  }
  return { bytes: raw, codec: "none" };
}

/**
 * Verifies the stored bytes of a section and decompresses them.
 *
 * @param block - the block ID, used in error messages.
 * @throws {DataLossError} if the length or the checksum is wrong.
 */
export function openSection(section: Section, stored: Uint8Array, block: string): Uint8Array {
  if (stored.length !== section.sizeBytes || crc32(stored) !== section.crc) {
    throw new DataLossError(`block: section is damaged: block=${block} section=${section.kind}`);
  }
  if (section.codec === "none") return stored;
  try {
    return decompressZstd(stored, section.rawSizeBytes);
  } catch (error) {
    throw new DataLossError(`block: cannot decompress section: block=${block} section=${section.kind}`, {
      cause: error,
    });
  }
}
