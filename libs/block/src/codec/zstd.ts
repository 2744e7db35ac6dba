import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";

/** Level 3 is Zstandard's default trade-off between speed and size. */
const PARAMETERS = { [constants.ZSTD_c_compressionLevel]: 3 };
/** On batches, long matches and a small table save a fifth of the time, and cost 2% in size. */
const FAST_PARAMETERS = {
  [constants.ZSTD_c_compressionLevel]: 1,
  [constants.ZSTD_c_minMatch]: 7,
  [constants.ZSTD_c_hashLog]: 13,
};
const SMALL_INPUT_BYTES = 32 << 10;
/**
 * Allocating and clearing the default hash tables takes a third of the time for a small input.
 * With these smaller tables, the output grows by only 0.2%.
 */
const SMALL_INPUT_PARAMETERS = {
  ...PARAMETERS,
  [constants.ZSTD_c_hashLog]: 13,
  [constants.ZSTD_c_chainLog]: 12,
};

/**
 * Compresses data into a single Zstandard frame. We tell the compressor the input size up front,
 * which halves the cost of compressing the many small frames in a segment.
 */
export function compressZstd(raw: Uint8Array): Uint8Array {
  const params = raw.length <= SMALL_INPUT_BYTES ? SMALL_INPUT_PARAMETERS : PARAMETERS;
  const options = { params, pledgedSrcSize: raw.length, chunkSize: Math.max(1024, raw.length) };
  return zstdCompressSync(raw, options);
}

/** Like {@link compressZstd}, for data that is soon replaced: faster, but with a larger result. */
export function compressZstdFast(raw: Uint8Array): Uint8Array {
  const chunkSize = Math.max(1024, raw.length >> 1);
  const options = { params: FAST_PARAMETERS, pledgedSrcSize: raw.length, chunkSize };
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
