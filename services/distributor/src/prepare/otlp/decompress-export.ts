import { RejectedError } from "@hearth/errors";
import { decodeContent } from "@hearth/formats/content-coding";
import { ProfileTooLargeError } from "@hearth/formats/pprof";

export type ExportCompression = "identity" | "gzip" | "zstd";

/**
 * Decompresses the body of an OTLP export request.
 *
 * @param maxSizeBytes - the maximum size of the result, or 0 for no limit.
 * @throws {RejectedError} if the body is corrupt or too large.
 */
export function decompressExport(
  body: Uint8Array,
  compression: ExportCompression,
  maxSizeBytes: number,
): Uint8Array {
  try {
    return decodeContent(body, compression, maxSizeBytes || Number.MAX_SAFE_INTEGER);
  } catch (error) {
    if (!(error instanceof ProfileTooLargeError)) throw error;
    throw new RejectedError({
      reason: "body_size_limit_exceeded",
      problem: `${error.message} (ingestion_body_limit_mb)`,
      setting: "-distributor.ingestion-body-limit-mb",
      remedy: "send smaller exports or raise the limit",
    });
  }
}
