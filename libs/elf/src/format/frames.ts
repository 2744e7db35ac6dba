import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { DataLossError } from "@hearth/errors";

const MAX_RAW_BYTES = 16 << 20;

/** Compresses the header or a page of a debug file's index into a zstd frame with a checksum. */
export function compressFrame(raw: Uint8Array): Buffer {
  const params = { [constants.ZSTD_c_checksumFlag]: 1 };
  // Copy the result, which would otherwise keep zlib's whole output buffer alive.
  return Buffer.from(zstdCompressSync(raw, { params }));
}

export function decompressFrame(frame: Uint8Array): Buffer {
  try {
    return zstdDecompressSync(frame, { maxOutputLength: MAX_RAW_BYTES });
  } catch (cause) {
    throw corruptIndex({ cause });
  }
}

export function corruptIndex(options?: ErrorOptions): DataLossError {
  return new DataLossError("the index of the debug information is corrupt", options);
}
