import { xxHash64 } from "@hearth/profile";
import type { GroupBuilder, LinkConverter } from "./group-builder.ts";

export interface PayloadParts {
  /** A hash of all resource and scope attributes, including those that don't become labels. */
  readonly scopeIdentity: Uint8Array;
  readonly groups: readonly GroupBuilder[];
  readonly links: LinkConverter;
  /** Returns the content hash of a stack trace. */
  readonly hashOf: (stacktrace: number) => number;
}

const VALUE_BYTES = 8;
const HASH_BYTES = 4;
/** A link to a trace consists of a span ID (8 bytes) and a trace ID (16 bytes). */
const LINK_BYTES = 24;

/**
 * Encodes a profile's content into the bytes from which the profile ID is derived. The ID must stay
 * the same if a sender retries the profile in another batch with a different dictionary, so the
 * encoding contains no dictionary indexes.
 */
export function profilePayload({ scopeIdentity, groups, links, hashOf }: PayloadParts): Uint8Array {
  const count = groups.reduce((sum, { values }) => sum + values.length, 0);
  // Small buffers come from a pool, which is much cheaper than an allocation for each profile. The
  // four extra bytes are for `PayloadNumbering`.
  const payload = Buffer.allocUnsafe(
    scopeIdentity.length + count * (HASH_BYTES + VALUE_BYTES + LINK_BYTES) + 4,
  ).fill(0);
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
  payload.set(scopeIdentity);
  let at = scopeIdentity.length;
  for (const group of groups) {
    for (let i = 0; i < group.values.length; i++) {
      const link = group.links[i]!;
      view.setUint32(at, hashOf(group.stacktraces[i]!));
      writeValue(view, at + HASH_BYTES, group.values[i]!);
      if (link !== 0) {
        payload.set(links.spanId(link), at + HASH_BYTES + VALUE_BYTES);
        payload.set(links.traceId(link), at + HASH_BYTES + VALUE_BYTES + 8);
      }
      at += HASH_BYTES + VALUE_BYTES + LINK_BYTES;
    }
  }
  return payload;
}

function writeValue(view: DataView, at: number, value: number | bigint): void {
  if (typeof value === "bigint") view.setBigUint64(at, BigInt.asUintN(64, value));
  else view.setFloat64(at, value);
}

/**
 * Writes a sequence number into the last four bytes of each payload, so that identical profiles in
 * an export can be told apart. Otherwise, they would get the same ID and be dropped like a retried
 * push.
 */
export class PayloadNumbering {
  readonly #counts = new Map<string, number>();

  /**
   * Writes a sequence number into the last four bytes of `payload`.
   *
   * @param context - the profile's `profile_id`, time and type. Payloads are numbered separately
   *   for each context.
   */
  number(payload: Uint8Array, context: string): void {
    const key = `${context} ${xxHash64(payload)}`;
    const count = this.#counts.get(key) ?? 0;
    this.#counts.set(key, count + 1);
    if (count > 0) new DataView(payload.buffer, payload.byteOffset).setUint32(payload.length - 4, count);
  }
}

/**
 * MurmurHash3 helpers for hashing the content of stack traces. The hashes become part of profile
 * IDs, so they must be the same in every process and every release. For hash tables, use the keyed
 * hash from `@hearth/symbols` instead.
 */

/** Mixes `value` into `hash` (the mixing step of MurmurHash3). Both are 32-bit numbers. */
export function mix(hash: number, value: number): number {
  let k = Math.imul(value, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  let h = hash ^ Math.imul(k, 0x1b873593);
  h = (h << 13) | (h >>> 19);
  return (Math.imul(h, 5) + 0xe6546b64) | 0;
}

/**
 * Applies MurmurHash3's finalizer to a hash. The result is a signed 32-bit integer, which V8 can
 * hold without a heap allocation.
 */
export function finish(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/**
 * Hashes `bytes[start, end)`, four bytes at a time. If the length is not a multiple of four, the
 * last read overlaps the previous read, so that it ends exactly at `end`.
 */
export function hashBytes(bytes: DataView, start: number, end: number): number {
  const last = end - 4;
  if (last < start) return finish(mix(end - start, fewBytes(bytes, start, end)));
  let hash = end - start;
  for (let at = start; at < last; at += 4) hash = mix(hash, bytes.getInt32(at, true));
  return finish(mix(hash, bytes.getInt32(last, true)));
}

/** Reads up to three bytes as a number. */
function fewBytes(bytes: DataView, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) number = (number << 8) | bytes.getUint8(at);
  return number;
}
