import { DataLossError, UnsupportedVersionError } from "@hearth/errors";
import type { BlockMeta } from "@hearth/block";
import { blockObjectKey, ObjectUnreadableError, parseObjectKey } from "@hearth/object-store";
import { blockRejection } from "../block-index/check-block.ts";

/** The reason why an object in the bucket could not be registered as a block. */
export type ObjectRejectionKind =
  /** The key is not a block key. */
  | "foreign"
  /** The object is not a block, or the metadata at the end of the object is corrupt. */
  | "corrupt"
  /** The object is a valid block, but it is stored under a key that does not match its metadata. */
  | "misplaced"
  /** The metadata can be decoded but fails validation. */
  | "invalid"
  /** The block has a format that this build cannot read, so it must be left alone. */
  | "unsupported"
  /** Reading the object failed. */
  | "unreadable";

export interface ObjectRejection {
  readonly key: string;
  readonly kind: ObjectRejectionKind;
  readonly reason: string;
}

/** The fields that are encoded in a block's object key. */
export interface BlockKeyParts {
  readonly id: string;
  readonly shard: number;
  /**
   * The tenant that owns the block. It is undefined for segments, which hold data from many
   * tenants.
   */
  readonly tenant: string | undefined;
}

/** Parses the object key of a block or segment. Returns undefined for any other key. */
export function parseBlockKey(key: string): BlockKeyParts | undefined {
  const parsed = parseObjectKey(key);
  switch (parsed?.type) {
    case "segment":
      return { id: parsed.id, shard: parsed.shard, tenant: undefined };
    case "block":
      return { id: parsed.id, shard: parsed.shard, tenant: parsed.tenant };
    default:
      return undefined;
  }
}

/**
 * Checks that the metadata read from an object is valid and matches the object's key and size.
 *
 * @param object.sizeBytes - the size of the whole object, according to the bucket listing.
 * @returns the reason for rejecting the block, or undefined if it can be registered.
 */
export function metaRejection(
  object: { readonly keyParts: BlockKeyParts; readonly sizeBytes: number },
  meta: BlockMeta,
): Omit<ObjectRejection, "key"> | undefined {
  const misplaced = misplacement(object.keyParts, meta);
  if (misplaced !== undefined) return { kind: "misplaced", reason: misplaced };
  if (meta.sizeBytes !== object.sizeBytes) {
    const reason = `the size in the metadata is wrong: object_bytes=${object.sizeBytes} metadata_bytes=${meta.sizeBytes}`;
    return { kind: "corrupt", reason };
  }
  if (meta.kind.type === "retired") {
    const reason =
      `the object ${blockObjectKey(meta)} is a summary from an older version of Hearth, which this build cannot read. ` +
      "It only repeats other blocks: delete it, and try again";
    return { kind: "unsupported", reason };
  }
  const invalid = blockRejection(meta);
  return invalid === undefined ? undefined : { kind: "invalid", reason: invalid };
}

/**
 * Classifies an error from reading a block. The object is reported as `corrupt` if its contents are
 * not a valid block. An unknown error is treated as a storage failure and reported as `unreadable`.
 */
export function readRejection(error: unknown): Omit<ObjectRejection, "key"> {
  const reason = error instanceof Error ? error.message : String(error);
  if (error instanceof UnsupportedVersionError) return { kind: "unsupported", reason };
  const isCorrupt = error instanceof DataLossError && !(error instanceof ObjectUnreadableError);
  return { kind: isCorrupt ? "corrupt" : "unreadable", reason };
}

function misplacement(keyParts: BlockKeyParts, meta: BlockMeta): string | undefined {
  if (meta.id !== keyParts.id) return `it contains another block: id=${meta.id}`;
  if (meta.shard !== keyParts.shard) return `it belongs to another shard: shard=${meta.shard}`;
  const isSegment = meta.kind.type === "segment";
  if (isSegment !== (keyParts.tenant === undefined))
    return `its level does not match the key: level=${meta.kind.storedLevel}`;
  if (meta.tenant !== (keyParts.tenant ?? "")) return "it belongs to another tenant";
  return undefined;
}
