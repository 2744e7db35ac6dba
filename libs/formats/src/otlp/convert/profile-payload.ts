import { xxHash64 } from "@hearth/profile";
import type { GroupBuilder } from "./group-builder.ts";
import type { LinkConverter } from "./link-converter.ts";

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
const LINK_BYTES = 24;

/**
 * Encodes a profile's content into the bytes from which the profile ID is derived. The ID must stay
 * the same if a sender retries the profile in another batch with a different dictionary, so the
 * encoding contains no dictionary indexes.
 */
export function profilePayload({ scopeIdentity, groups, links, hashOf }: PayloadParts): Uint8Array {
  const count = groups.reduce((sum, { values }) => sum + values.length, 0);
  // Small buffers come from a pool, which is much cheaper than an allocation for each profile.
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
 * an export can be told apart. Otherwise, they would get the same ID and be dropped as duplicates.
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
