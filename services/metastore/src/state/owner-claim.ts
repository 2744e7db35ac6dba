import type { ByteReader, ByteWriter } from "@hearth/columns";
import { ELEMENT, type ElementHash } from "../encoding/state-digest.ts";

/**
 * Holds the ID that identifies a metastore as the owner of its bucket. The claim is part of the
 * replicated state, so all nodes in a group share it. The leader commits the ID to the log before
 * writing it to the bucket. If the leader crashes between the two steps, the next leader will use
 * the same ID.
 */
export interface BucketOwnerClaim {
  /**
   * The owner ID, in the format of {@link OWNER_ID}. It is empty until the first leader has chosen
   * an ID.
   */
  readonly ownerId: string;
  /** Whether the bucket still has to be taken over from another bucket owner. */
  readonly takesOver: boolean;
}

export const OWNER_ID = /^[0-9a-f]{32}$/u;

export const NO_CLAIM: BucketOwnerClaim = { ownerId: "", takesOver: false };

/**
 * Returns the ownership claim that results from applying `next`. Two successive leaders may each
 * propose a different owner ID, so we keep the first ID and ignore later claims that would change
 * it.
 */
export function applyClaim(before: BucketOwnerClaim, next: BucketOwnerClaim): BucketOwnerClaim {
  return before.ownerId === "" || before.ownerId === next.ownerId ? next : before;
}

/** Returns whether the claim is non-empty. An empty claim is omitted from snapshots and digests. */
export function isClaim({ ownerId }: BucketOwnerClaim): boolean {
  return ownerId !== "";
}

export function hashClaim(hash: ElementHash, { ownerId, takesOver }: BucketOwnerClaim): ElementHash {
  return hash.begin(ELEMENT.ownerClaim).text(ownerId).word(Number(takesOver)).end();
}

export function encodeClaim({ ownerId, takesOver }: BucketOwnerClaim, out: ByteWriter): void {
  out.string(ownerId);
  out.integer(Number(takesOver));
}

export function decodeClaim(bytes: ByteReader): BucketOwnerClaim {
  return { ownerId: bytes.string(), takesOver: bytes.integer() === 1 };
}
