import { invariant } from "@hearth/errors";
import { ColumnReader } from "./encode-profile-columns.ts";
import { readFingerprints } from "./encode-series.ts";

/** The start of encoded profile columns, which can be read without samples or symbols. */
export interface ColumnsHeader {
  /** Fingerprint of each series. */
  readonly fingerprints: readonly bigint[];
  /** Time of the first row in Unix milliseconds; undefined if there are no rows. */
  readonly timeMs: number | undefined;
  /** The 16-byte profile ID of the first row, as a view into the encoded bytes. */
  readonly profileId: Uint8Array;
}

/**
 * Reads the metadata at the start of encoded profile columns, without decoding samples or symbols.
 *
 * @throws {DataLossError} if the encoding is invalid.
 */
export function readColumnsHeader(bytes: Uint8Array): ColumnsHeader {
  const reader = new ColumnReader(bytes);
  const fingerprints = readFingerprints(reader.bytes());
  reader.uint32(); // Skip the column `rows.series`.
  const timeMs = reader.float64();
  reader.uint32(); // Skip the column `rows.timeRestNanos`.
  return { fingerprints, timeMs: timeMs[0], profileId: reader.bytes().subarray(0, 16) };
}

/**
 * Extracts the profile IDs (16 bytes per row) from encoded profile columns. The result is a view
 * into `bytes`, so callers can modify the IDs in place.
 *
 * @param bytes - the encoded columns. They must be 8-byte aligned, like the output of
 *   `encodeProfileColumns`.
 * @throws {DataLossError} if the encoding is invalid.
 */
export function profileIdsIn(bytes: Uint8Array): Uint8Array {
  invariant(bytes.byteOffset % 8 === 0, "encoded columns must be aligned to 8 bytes");
  const reader = new ColumnReader(bytes);
  // Skip the encoded series and the first three row columns: series, time_ms and time_rest_nanos.
  reader.skip(4);
  return reader.bytes();
}
