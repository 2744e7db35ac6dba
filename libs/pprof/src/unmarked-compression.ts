import { brotliDecompressSync, constants, inflateRawSync } from "node:zlib";

/**
 * Size of the sample that is decompressed. It is large enough that random data is hardly ever
 * mistaken for compressed data.
 */
const HEAD_BYTES = 1024;
const MIN_BYTES = 32;
const MAX_OUTPUT_BYTES = 1 << 20;

/**
 * Recognizes compression formats without a signature by decompressing the beginning. Data in any
 * other format fails to decompress, or comes out shorter than it went in.
 */
export function unmarkedCompression(bytes: Uint8Array): string | undefined {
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
