import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { durationFromMs, durationMs } from "@bufbuild/protobuf/wkt";
import { RetryInfoSchema } from "@hearth/proto/google/rpc";

/**
 * The type name of the error detail that tells clients when to retry. OTLP senders retry a
 * `RESOURCE_EXHAUSTED` error only if this detail is present.
 */
export const RETRY_INFO_TYPE = RetryInfoSchema.typeName;

/**
 * Encodes a `RetryInfo` error detail.
 *
 * @param retryAfterMs - the delay, which is rounded up to whole milliseconds. Negative values are
 *   treated as 0.
 */
export function encodeRetryInfo(retryAfterMs: number): Uint8Array {
  const retryDelay = durationFromMs(Math.max(0, Math.ceil(retryAfterMs)));
  return toBinary(RetryInfoSchema, create(RetryInfoSchema, { retryDelay }));
}

/**
 * Returns the delay in a `RetryInfo` error detail, in milliseconds. Returns undefined if the detail
 * is malformed or has no delay.
 */
export function decodeRetryInfo(bytes: Uint8Array): number | undefined {
  try {
    const { retryDelay } = fromBinary(RetryInfoSchema, bytes);
    return retryDelay && durationMs(retryDelay);
  } catch {
    return undefined;
  }
}
