import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";

/** Level 3 is Zstandard's default trade-off between speed and size. */
const PARAMETERS = { [constants.ZSTD_c_compressionLevel]: 3 };

/**
 * Compresses data into a single Zstandard frame. We tell the compressor the input size up front,
 * which halves the cost of compressing the many small frames in a segment.
 */
export function compressZstd(raw: Uint8Array): Uint8Array {
  const options = { params: PARAMETERS, pledgedSrcSize: raw.length, chunkSize: Math.max(1024, raw.length) };
  return zstdCompressSync(raw, options);
}

/**
 * Decompresses a Zstandard frame.
 *
 * @param sizeBytes - the expected size of the decompressed data.
 * @throws if the frame is damaged or decompresses to more than `sizeBytes`.
 */
export function decompressZstd(stored: Uint8Array, sizeBytes: number): Uint8Array {
  const limit = Math.max(1, sizeBytes);
  // Make the output chunk one byte larger than the expected size, so that zlib reaches the end of
  // the frame without needing a second chunk. We also cap the chunk size, because `sizeBytes` was
  // read from the block and may be corrupt.
  const chunkSize = Math.min(Math.max(64, sizeBytes + 1), stored.length * 1024 + 64);
  return zstdDecompressSync(stored, { maxOutputLength: limit, chunkSize });
}
