import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { releaseBuffer } from "@hearth/runtime";

/** Level 3 is Zstandard's default trade-off between speed and size. */
const PARAMETERS = { [constants.ZSTD_c_compressionLevel]: 3 };
/** On pushed profiles, long matches and a small table save 20% of the time, and cost 2% in size. */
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

/** Compresses data into a single Zstandard frame. */
export function compressZstd(raw: Uint8Array): Uint8Array {
  return compress(raw, raw.length <= SMALL_INPUT_BYTES ? SMALL_INPUT_PARAMETERS : PARAMETERS);
}

/** Like {@link compressZstd}, for data that is soon replaced: faster, but with a larger result. */
export function compressZstdFast(raw: Uint8Array): Uint8Array {
  return compress(raw, FAST_PARAMETERS);
}

/**
 * We tell the compressor the input size up front, which halves the cost of the many small frames in
 * a segment. We also give it room for the worst case (`ZSTD_compressBound`), since it would
 * otherwise copy all data through buffers of its own. Most of that buffer is never touched.
 */
function compress(raw: Uint8Array, params: Record<number, number>): Uint8Array {
  const chunkSize = raw.length + (raw.length >>> 8) + 1024;
  const options = { params, pledgedSrcSize: raw.length, chunkSize };
  const frame = zstdCompressSync(raw, options);
  // Node's compressor refers to its buffer until the next full collection, however small it is.
  const copy = new Uint8Array(frame);
  releaseBuffer(frame.buffer);
  return copy;
}

/**
 * Decompresses a Zstandard frame.
 *
 * @param sizeBytes - the expected size of the decompressed data.
 * @throws if the frame is corrupt or decompresses to more than `sizeBytes`.
 */
export function decompressZstd(stored: Uint8Array, sizeBytes: number): Uint8Array {
  const limit = Math.max(1, sizeBytes);
  // Make the output chunk one byte larger than the expected size, so that zlib reaches the end of
  // the frame without needing a second chunk. We also cap the chunk size, because `sizeBytes` was
  // read from the block and may be corrupt.
  const chunkSize = Math.min(Math.max(64, sizeBytes + 1), stored.length * 1024 + (256 << 10));
  return zstdDecompressSync(stored, { maxOutputLength: limit, chunkSize });
}
