import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

/**
 * The type name of the error detail that tells clients when to retry. OTLP senders retry a
 * `RESOURCE_EXHAUSTED` error only if this detail is present. We encode the detail by hand, because
 * it is the only message that we need from `google.rpc`. Its layout is:
 *
 *   { 1: Duration { 1: seconds, 2: nanos } }
 */
export const RETRY_INFO_TYPE = "google.rpc.RetryInfo";

/**
 * Encodes a `RetryInfo` error detail.
 *
 * @param retryAfterMs - the delay, which is rounded up to whole milliseconds. Negative values are
 *   treated as 0.
 */
export function encodeRetryInfo(retryAfterMs: number): Uint8Array {
  const wholeMs = Math.max(0, Math.ceil(retryAfterMs));
  return new BinaryWriter()
    .tag(1, WireType.LengthDelimited)
    .fork()
    .tag(1, WireType.Varint)
    .int64(Math.floor(wholeMs / 1000))
    .tag(2, WireType.Varint)
    .int32((wholeMs % 1000) * 1_000_000)
    .join()
    .finish();
}

/**
 * Returns the delay in a `RetryInfo` error detail, in milliseconds. Returns undefined if the detail
 * is malformed or has no delay.
 */
export function decodeRetryInfo(bytes: Uint8Array): number | undefined {
  try {
    return readRetryInfo(new BinaryReader(bytes));
  } catch {
    return undefined;
  }
}

function readRetryInfo(reader: BinaryReader): number | undefined {
  let delayMs: number | undefined;
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    if (field === 1 && wireType === WireType.LengthDelimited) {
      delayMs = readDurationMs(new BinaryReader(reader.bytes()));
    } else {
      reader.skip(wireType, field);
    }
  }
  return delayMs;
}

function readDurationMs(reader: BinaryReader): number {
  let durationMs = 0;
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    if (field === 1 && wireType === WireType.Varint) durationMs += Number(reader.int64()) * 1000;
    else if (field === 2 && wireType === WireType.Varint) durationMs += reader.int32() / 1_000_000;
    else reader.skip(wireType, field);
  }
  return durationMs;
}
