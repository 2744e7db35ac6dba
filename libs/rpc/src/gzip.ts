import { promisify } from "node:util";
import { gunzip, gzip, gzipSync } from "node:zlib";

import type { ConnectError } from "@connectrpc/connect";
import type { Compression } from "@connectrpc/connect/protocol";
import { RejectedError, ResourceExhaustedError } from "@hearth/errors";
import { Semaphore } from "@hearth/runtime";

import { toConnectError } from "./error-mapping.ts";

const compressGzip = promisify(gzip);
const decompressGzip = promisify(gunzip);

/** A response up to this size is not worth a stream and a trip to the thread pool. */
const MAX_SYNC_BYTES = 32 * 1024;

/**
 * The gzip compression level. We use the fastest level because clients are usually on a nearby
 * network, where CPU time matters more than size.
 */
const LEVEL = 1;
const MIN_CHUNK_BYTES = 4 << 10;
const MAX_CHUNK_BYTES = 1 << 20;
/**
 * Limits how many large bodies are decompressed at once. Each decompression occupies a thread in
 * Node's thread pool, which is also needed for file I/O.
 */
const large = new Semaphore(2);
/**
 * The maximum decompressed size for a body whose gzip trailer declares a size of `MAX_CHUNK_BYTES`
 * or less. We can't use the declared size as the limit, because a stream may consist of several
 * gzip members, and the trailer gives only the size of the last member.
 */
const MAX_UNSTATED_BYTES = 16 << 20;

/**
 * Gzip, the only compression that we support. We do not use Connect's built-in compression, for
 * three reasons:
 *
 * - It reports a truncated body as an internal error.
 * - It inflates in 16 KiB chunks, which is several times slower than using a single buffer.
 * - It also offers brotli, whose ratio of up to 600,000:1 could make tiny requests expensive even
 *   with a size limit.
 */
export const gzipCompression: Compression = {
  name: "gzip",
  async compress(bytes) {
    if (bytes.length <= MAX_SYNC_BYTES) return gzipSync(bytes, { level: LEVEL });
    // Use large chunks, because zlib has to wait for the main thread after each chunk of output.
    const chunkSize = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, bytes.length >>> 1));
    return await compressGzip(bytes, { level: LEVEL, chunkSize });
  },
  async decompress(bytes, readMaxBytes) {
    if (bytes.length === 0) return new Uint8Array(0);
    try {
      const statedBytes = statedSize(bytes);
      if (statedBytes > MAX_CHUNK_BYTES) {
        return await decompressLarge(bytes, Math.min(statedBytes, readMaxBytes));
      }
      const limits = {
        chunkSize: Math.max(MIN_CHUNK_BYTES, statedBytes),
        maxOutputLength: Math.max(1, Math.min(readMaxBytes, MAX_UNSTATED_BYTES)),
      };
      return await decompressGzip(bytes, limits);
    } catch (error) {
      throw decompressionError(error, readMaxBytes);
    }
  },
};

/**
 * Reads the uncompressed size (modulo 2^32) from the last 4 bytes of a gzip stream. The value comes
 * from the sender, so it may be wrong.
 */
export function statedSize(bytes: Uint8Array): number {
  if (bytes.length < 8) return 0;
  return new DataView(bytes.buffer, bytes.byteOffset + bytes.length - 4, 4).getUint32(0, true);
}

/**
 * Decompresses a large body into a single buffer. If the output came in chunks, the main thread
 * would have to concatenate them, leaving up to hundreds of megabytes of garbage to collect.
 */
function decompressLarge(bytes: Uint8Array, maxBytes: number): ReturnType<typeof decompressGzip> {
  // Make the chunk one byte larger than needed, because zlib allocates a second chunk as soon as
  // the first is full.
  return large.run(() => decompressGzip(bytes, { chunkSize: maxBytes + 1, maxOutputLength: maxBytes }));
}

function decompressionError(error: unknown, readMaxBytes: number): ConnectError {
  if ((error as { readonly code?: unknown }).code !== "ERR_BUFFER_TOO_LARGE")
    return toConnectError(
      new RejectedError(
        { reason: "invalid_request", problem: "the request body is not valid gzip" },
        { cause: error },
      ),
    );
  return toConnectError(
    new ResourceExhaustedError({
      reason: "body_size_limit_exceeded",
      problem: `message is larger than the limit after decompression: limit_bytes=${readMaxBytes}`,
      setting: "-distributor.ingestion-body-limit-mb",
    }),
  );
}
