import { brotliDecompressSync, constants, inflateRawSync } from "node:zlib";

import { RECOMPRESS, recognizeSignature, type ForeignFormat } from "./foreign-format.ts";

/**
 * How many bytes at the start of the input we try to decompress. Random data of this length is very
 * unlikely to decompress by accident.
 */
const HEAD_BYTES = 1024;
const MIN_BYTES = 32;
const MAX_OUTPUT_BYTES = 1 << 20;

/** Like `recognizeSignature`, but it also tries the compression formats that have no signature. */
export function recognizeForeignFormat(bytes: Uint8Array): ForeignFormat | undefined {
  const signed = recognizeSignature(bytes);
  const compression = signed ? undefined : unmarkedCompression(bytes);
  return compression === undefined
    ? signed
    : { name: `data compressed with ${compression}`, remedy: RECOMPRESS };
}

/**
 * Detects Brotli and raw deflate data. These formats have no magic number, so we try to decompress
 * a prefix of the input. We report a match if decompression succeeds and the output is at least as
 * long as that prefix.
 */
function unmarkedCompression(bytes: Uint8Array): string | undefined {
  const head = bytes.subarray(0, HEAD_BYTES);
  if (head.length < MIN_BYTES) return undefined;
  const options = { maxOutputLength: MAX_OUTPUT_BYTES };
  const { BROTLI_OPERATION_FLUSH, Z_SYNC_FLUSH } = constants;
  if (grows(head, () => brotliDecompressSync(head, { ...options, finishFlush: BROTLI_OPERATION_FLUSH })))
    return "Brotli";
  if (grows(head, () => inflateRawSync(head, { ...options, finishFlush: Z_SYNC_FLUSH }))) return "deflate";
  return undefined;
}

function grows(head: Uint8Array, decompress: () => Uint8Array): boolean {
  try {
    return decompress().length >= head.length;
  } catch {
    return false;
  }
}
