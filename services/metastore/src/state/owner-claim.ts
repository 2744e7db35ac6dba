import type { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import { ELEMENT, type ElementHash } from "../encoding/state-digest.ts";

/**
 * The ID under which a metastore owns its bucket. It is part of the replicated state, so all nodes
 * of a group share it. It is committed to the log before it is written to the bucket: after a crash
 * in between, the next leader uses the same ID.
 */
export interface OwnerClaim {
  /** Matches {@link OWNER_ID}; empty until the first leader has chosen an ID. */
  readonly ownerId: string;
  /** Whether the bucket still has to be taken over from another owner. */
  readonly takesOver: boolean;
}

export const OWNER_ID = /^[0-9a-f]{32}$/u;

export const NO_CLAIM: OwnerClaim = { ownerId: "", takesOver: false };

/**
 * Claim of a metastore that continues from the state of another one. The other one may still be
 * running, so the new one needs its own ID, and takes over the bucket.
 */
export const INHERITED_CLAIM: OwnerClaim = { ownerId: "", takesOver: true };

/** The first ID wins, since two leaders in a row may each have proposed one. */
export function applyClaim(before: OwnerClaim, next: OwnerClaim): OwnerClaim {
  return before.ownerId === "" || before.ownerId === next.ownerId ? next : before;
}

/** Whether there is a claim at all. An empty one is omitted from snapshots and digests. */
export function isClaim({ ownerId, takesOver }: OwnerClaim): boolean {
  return ownerId !== "" || takesOver;
}

export function hashClaim(hash: ElementHash, { ownerId, takesOver }: OwnerClaim): ElementHash {
  return hash.begin(ELEMENT.ownerClaim).text(ownerId).word(Number(takesOver)).end();
}

export function encodeClaim({ ownerId, takesOver }: OwnerClaim, out: ByteWriter): void {
  out.string(ownerId);
  out.integer(Number(takesOver));
}

export function decodeClaim(bytes: ByteReader): OwnerClaim {
  return { ownerId: bytes.string(), takesOver: bytes.integer() === 1 };
}
