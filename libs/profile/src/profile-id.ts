import { fingerprint, type Label } from "@hearth/labels";
import xxhash from "xxhash-wasm";

export interface ProfileContent {
  readonly tenant: string;
  /**
   * The labels as the client sent them. A retry gets the same profile ID only if it sends the same
   * labels in the same order.
   */
  readonly labels: readonly Label[];
  readonly timeNanos: bigint;
  /** The uncompressed profile. */
  readonly payload: Uint8Array;
  /** The ID that the client assigned to this upload. It stays the same when the client retries. */
  readonly uploadId?: string | undefined;
}

/**
 * An upload ID with this prefix says that the labels, the time and the ID alone identify a profile.
 * Two scrapers that fetch the same target for the same interval get slightly different bytes, but
 * only one may count.
 */
export const SCRAPE_ID_PREFIX = "slot:";

/**
 * A profile ID consists of two 64-bit hashes. We XOR the first hash's seed with this constant to
 * get the seed for the second hash.
 */
const OTHER_SEED = 0x9e37_79b9_7f4a_7c15n;

/**
 * IDs are assembled in this buffer and then copied. Creating a DataView for each new ID would force
 * V8 to move the ID's bytes off the heap, which is slow.
 */
const scratch = new Uint8Array(16);
const scratchView = new DataView(scratch.buffer);

/**
 * Derives a profile's ID from its content. The ID therefore stays the same when a client or
 * distributor retries the push, or when the profile is replayed. The 16-byte ID is formatted as a
 * version 8 UUID (RFC 9562 §5.8).
 */
export function profileIdOf(content: ProfileContent): Uint8Array {
  const { tenant, labels, timeNanos, uploadId } = content;
  const payload = uploadId?.startsWith(SCRAPE_ID_PREFIX) ? new Uint8Array() : content.payload;
  const header = [{ name: tenant, value: timeNanos.toString() }];
  if (uploadId !== undefined) header.push({ name: "", value: uploadId });
  const seed = fingerprint([...header, ...labels]);
  scratchView.setBigUint64(0, xxHash64(payload, seed));
  scratchView.setBigUint64(8, xxHash64(payload, seed ^ OTHER_SEED));
  scratch[6] = (scratch[6]! & 0x0f) | 0x80;
  scratch[8] = (scratch[8]! & 0x3f) | 0x80;
  return scratch.slice();
}

/**
 * Mixes a salt into the profile ID of each row, so that identical profiles get different IDs.
 *
 * @param profileIds - the IDs to modify in place, 16 bytes per row.
 * @param salt - an integer, of which the lowest 32 bits count. 0 leaves the IDs unchanged.
 */
export function saltProfileIds(profileIds: Uint8Array, salt: number): void {
  if (salt === 0) return;
  const view = new DataView(profileIds.buffer, profileIds.byteOffset, profileIds.length);
  // Multiplying by an odd constant is one-to-one on 32-bit integers, so different salts
  // always produce different IDs.
  const difference = Math.imul(salt, 0x9e37_79b1);
  // Change only bytes 10 to 13: the first bytes choose the shard, and the last seeds downsampling.
  for (let at = 10; at < profileIds.length; at += 16) view.setInt32(at, view.getInt32(at) ^ difference);
}

/**
 * Tells whether a time in Unix nanoseconds is so precise that two processes will not both state it.
 * Times that are within a microsecond of a whole millisecond do not count, because JavaScript
 * clients convert milliseconds to nanoseconds with a rounding error.
 */
export function isPreciseTime(timeNanos: bigint): boolean {
  return (timeNanos + 1000n) % 1_000_000n > 2000n;
}

const api = await xxhash();

/**
 * Computes xxHash64, a fast, non-cryptographic hash. Its results must never change, because stored
 * fingerprints and profile IDs depend on them.
 */
export function xxHash64(bytes: Uint8Array, seed = 0n): bigint {
  return api.h64Raw(bytes, seed);
}
