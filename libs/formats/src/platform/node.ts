// These functions are faster in Node.js than in browsers, or exist only there. In a bundle for
// browsers, the `browser` field of our package.json replaces this file with `browser.ts`.
import { brotliDecompressSync, constants, inflateRawSync } from "node:zlib";

export { isAscii, isUtf8 } from "node:buffer";

/**
 * How many bytes at the start of the input we try to decompress. Random data of this length is very
 * unlikely to decompress by accident.
 */
const HEAD_BYTES = 1024;
const MIN_BYTES = 32;
const MAX_OUTPUT_BYTES = 1 << 20;

/** Reads bytes as text without decoding more of them than necessary. */
export interface TextView {
  toString(encoding: "utf8" | "latin1", start?: number, end?: number): string;
}

export function textView(bytes: Uint8Array): TextView {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns a view of the bytes whose `indexOf` is many times faster, but which is slow to slice. */
export function withFastSearch(bytes: Uint8Array): Uint8Array {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/**
 * Detects Brotli and raw deflate data. These formats have no magic number, so we try to decompress
 * a prefix of the input. We report a match if decompression succeeds and the output is at least as
 * long as that prefix.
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
