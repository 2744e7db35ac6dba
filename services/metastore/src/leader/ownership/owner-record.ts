import { METASTORE_OWNER_KEY, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import { OWNER_ID } from "../../state/owner-claim.ts";

/**
 * A record that identifies which metastore owns a bucket. It is stored in the bucket itself.
 * Ownership depends only on `ownerId`; the other fields help operators track down the bucket owner.
 */
export interface BucketOwnerRecord {
  readonly ownerId: string;
  /** The time at which the record was written, in ISO 8601 format. */
  readonly since: string;
  /** Host that wrote the record. */
  readonly host: string;
}

export type FoundBucketOwner =
  | { readonly type: "absent" }
  /** The record exists, but it is corrupt or was not written by a metastore. */
  | { readonly type: "corrupt" }
  /** The record is valid and names an owner. No cryptographic signature is involved. */
  | { readonly type: "signed"; readonly record: BucketOwnerRecord };

/**
 * Strings from an owner record are truncated to this length for display. The strings that a
 * metastore writes never reach this limit.
 */
const MAX_TEXT = 100;

export function encodeBucketOwner(record: BucketOwnerRecord): Uint8Array {
  return Buffer.from(`${JSON.stringify(record)}\n`);
}

export function decodeBucketOwner(bytes: Uint8Array): FoundBucketOwner {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes).toString("utf8"));
  } catch {
    return { type: "corrupt" };
  }
  const ownerId = textOf(value, "ownerId");
  if (!OWNER_ID.test(ownerId)) return { type: "corrupt" };
  return { type: "signed", record: { ownerId, since: textOf(value, "since"), host: textOf(value, "host") } };
}

/**
 * Reads the owner record from the bucket.
 *
 * @throws if the bucket returns a transient error.
 */
export async function readBucketOwner(
  objectStore: Pick<ObjectStore, "get">,
  signal: AbortSignal,
): Promise<FoundBucketOwner> {
  try {
    return decodeBucketOwner(await objectStore.get(METASTORE_OWNER_KEY, signal));
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return { type: "absent" };
    throw error;
  }
}

function textOf(value: unknown, field: string): string {
  const text: unknown = typeof value === "object" && value !== null ? Reflect.get(value, field) : undefined;
  return typeof text === "string" ? text.slice(0, MAX_TEXT) : "unknown";
}
