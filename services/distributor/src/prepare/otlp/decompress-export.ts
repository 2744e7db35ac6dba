import { gunzipSync, zstdDecompressSync, type ZstdDecompress } from "node:zlib";
import { RejectedError } from "@hearth/errors";

export type ExportCompression = "identity" | "gzip" | "zstd";

/** Each zstd frame needs a new decoder, so millions of empty frames would block the thread. */
const MAX_ZSTD_FRAMES = 1024;

/**
 * Decompresses the body of an export.
 *
 * @param maxSizeBytes - the maximum size of the result, or 0 for no limit.
 * @throws {RejectedError} if the body is damaged or too large.
 */
export function decompressExport(
  body: Uint8Array,
  compression: ExportCompression,
  maxSizeBytes: number,
): Uint8Array {
  if (compression === "identity") return body;
  const maxOutputLength = maxSizeBytes || Number.MAX_SAFE_INTEGER;
  try {
    return compression === "gzip"
      ? gunzipSync(body, { maxOutputLength })
      : decompressFrames(body, maxOutputLength);
  } catch (error) {
    if (error instanceof RejectedError) throw error;
    if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") throw tooLarge(maxSizeBytes);
    throw new RejectedError(
      {
        reason: "invalid_request",
        problem: `body is not valid ${compression} data, although its Content-Encoding says so; it may be truncated`,
      },
      { cause: error },
    );
  }
}

/** Decompresses all frames of a zstd stream. Node silently stops after the first one. */
function decompressFrames(body: Uint8Array, maxSizeBytes: number): Uint8Array {
  const frames: Uint8Array[] = [];
  let leftBytes = maxSizeBytes;
  for (let position = 0; position < body.length;) {
    if (frames.length === MAX_ZSTD_FRAMES)
      throw new RejectedError({
        reason: "invalid_request",
        problem: `body has more than ${MAX_ZSTD_FRAMES} zstd frames`,
        remedy: "compress it as one frame",
      });
    const options = { maxOutputLength: Math.max(1, leftBytes), info: true };
    // Node's type declarations don't reflect that `info` changes the result.
    const { buffer, engine } = zstdDecompressSync(body.subarray(position), options) as unknown as {
      buffer: Uint8Array;
      engine: ZstdDecompress;
    };
    leftBytes -= buffer.length;
    if (leftBytes < 0) throw tooLarge(maxSizeBytes);
    frames.push(buffer);
    position += engine.bytesWritten;
  }
  return frames.length === 1 ? frames[0]! : Buffer.concat(frames);
}

function tooLarge(maxSizeBytes: number): RejectedError {
  return new RejectedError({
    reason: "body_size_limit_exceeded",
    problem: `body exceeds ${maxSizeBytes} bytes after decompression (ingestion_body_limit_mb)`,
    setting: "-distributor.ingestion-body-limit-mb",
    remedy: "send smaller exports or raise the limit",
  });
}
