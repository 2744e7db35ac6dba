import { isGzip } from "@hearth/formats/pprof";

/** Maximum compression ratio of deflate. */
const MAX_DEFLATE_RATIO = 1032;

/**
 * Estimates a body's decompressed size from the trailer of its last gzip member. The trailer may be
 * wrong, so we cap the estimate at deflate's maximum compression ratio. Use the estimate only for
 * early checks that are later repeated with the actual size.
 */
export function estimateDecompressedBytes(body: Uint8Array): number {
  if (!isGzip(body)) return body.length;
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength);
  return Math.min(view.getUint32(body.length - 4, true), body.length * MAX_DEFLATE_RATIO);
}
