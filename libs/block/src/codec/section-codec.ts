import { crc32 } from "node:zlib";
import { DataLossError } from "@hearth/errors";
import type { Section, SectionCodec, SectionKind } from "../block-meta.ts";
import { compressZstd, compressZstdFast, decompressZstd } from "./zstd.ts";

/**
 * How sections are compressed, and the size below which that is not worth it. `fast` is for the
 * unmerged pushes in a segment. Compaction replaces these within a minute, so time matters more for
 * them than space.
 */
const EFFORTS = {
  normal: { compress: compressZstd, fromBytes: 128 },
  fast: { compress: compressZstdFast, fromBytes: 4096 },
};

export type Effort = keyof typeof EFFORTS;

export interface EncodedSection {
  readonly kind: SectionKind;
  readonly raw: Uint8Array;
  /** Parquet sections have their `own` compression, page by page. */
  readonly compression: Effort | "own";
}

/**
 * Compresses a section for storage. If the section is very small or does not shrink, `raw` is
 * returned unchanged with the codec "none".
 */
export function compressSection(raw: Uint8Array, effort: Effort): { bytes: Uint8Array; codec: SectionCodec } {
  const { compress, fromBytes } = EFFORTS[effort];
  if (raw.length >= fromBytes) {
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
    throw new DataLossError(`block: section is corrupt: block=${block} section=${section.kind}`);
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
