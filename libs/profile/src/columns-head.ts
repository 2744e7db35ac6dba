import { invariant } from "@hearth/errors";
import { ColumnReader } from "./encode-profile-columns.ts";
import { readFingerprints } from "./encode-series.ts";

/** The part of encoded columns that can be read without decoding the rest. */
export interface ColumnsHead {
  /** Fingerprint of each series. */
  readonly fingerprints: readonly bigint[];
  /** Time of the first row in Unix milliseconds; undefined if there are no rows. */
  readonly timeMs: number | undefined;
  /** Profile id of the first row: 16 bytes that share memory with the encoded columns. */
  readonly profileId: Uint8Array;
}

/**
 * Reads only the beginning of encoded columns; samples and symbols stay untouched.
 *
 * @throws {DataLossError} if the bytes are not encoded columns.
 */
export function readColumnsHead(bytes: Uint8Array): ColumnsHead {
  const reader = new ColumnReader(bytes.byteOffset % 8 === 0 ? bytes : new Uint8Array(bytes));
  const fingerprints = readFingerprints(reader.bytes());
  reader.uint32();
  const timeMs = reader.float64();
  reader.uint32();
  return { fingerprints, timeMs: timeMs[0], profileId: reader.bytes().subarray(0, 16) };
}

/**
 * Returns the profile ids of encoded columns, 16 bytes per row. The result shares memory with the
 * columns, so changing it changes them.
 *
 * @param bytes - aligned to 8 bytes, as `encodeProfileColumns` returns them.
 * @throws {DataLossError} if the bytes are not encoded columns.
 */
export function profileIdsIn(bytes: Uint8Array): Uint8Array {
  invariant(bytes.byteOffset % 8 === 0, "encoded columns must be aligned to 8 bytes");
  const reader = new ColumnReader(bytes);
  // Skip the encoded series and the first three row columns: series, time_ms and time_rest_nanos.
  reader.skip(4);
  return reader.bytes();
}
