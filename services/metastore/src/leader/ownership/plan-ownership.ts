import { METASTORE_OWNER_KEY } from "@hearth/object-store";
import type { OwnerClaim } from "../../state/owner-claim.ts";
import type { FoundOwner, OwnerRecord } from "./owner-record.ts";

/** How the blocks in a bucket relate to those in the index. */
export type BucketContent =
  /** The bucket holds no blocks. */
  | "empty"
  /** The index knows at least one block in the bucket. */
  | "known"
  /** The bucket holds blocks, but the index knows none of them. */
  | "unknown"
  /**
   * The index has blocks, but none is in the bucket, for example because the disk is not mounted.
   */
  | "lost";

export type OwnershipPlan =
  /** This metastore owns the bucket. */
  | { readonly type: "keep" }
  /** The takeover has succeeded; clear the flag in the claim. */
  | { readonly type: "settle" }
  /** Write the ID of this metastore into the bucket. */
  | { readonly type: "sign"; readonly replaces: boolean }
  | { readonly type: "refuse"; readonly reason: string; readonly isLost?: true };

/**
 * Decides who owns the bucket. If the owner record is missing, or was damaged by a power failure or
 * a full disk, the bucket belongs to the metastore whose index knows its blocks. This way,
 * installations that predate owner records keep their bucket, and a metastore that lost its index
 * does not get it. An empty bucket belongs to the first metastore that claims it.
 *
 * @param content - called only when the bucket has no owner and is not being taken over.
 */
export async function planOwnership(
  claim: OwnerClaim,
  found: FoundOwner,
  content: () => Promise<BucketContent>,
): Promise<OwnershipPlan> {
  if (isSignedWith(found, claim)) return { type: claim.takesOver ? "settle" : "keep" };
  if (claim.takesOver) return { type: "sign", replaces: found.type !== "absent" };
  if (found.type === "signed") {
    return refuse("the bucket belongs to another metastore", factsOf(found.record));
  }
  const has = await content();
  if (has === "lost") return { type: "refuse", reason: LOST, isLost: true };
  if (has !== "unknown") return { type: "sign", replaces: found.type === "damaged" };
  return refuse(
    "the bucket holds blocks that this metastore's index does not know",
    `key=${METASTORE_OWNER_KEY} is ${found.type}`,
  );
}

export function isSignedWith(found: FoundOwner, { ownerId }: OwnerClaim): boolean {
  return found.type === "signed" && found.record.ownerId === ownerId;
}

const LOST =
  "the bucket contains none of the indexed blocks: mount its disk, correct -storage.filesystem.dir or -storage.prefix, " +
  "or run rebuild-index to continue with what is there. Until then this server stores nothing and answers no queries.";

/** Kept short: readers only see the first line, and health probes truncate the text. */
const WAYS_OUT =
  "this server answers no queries and removes nothing. Use a separate directory (-storage.filesystem.dir or -storage.prefix), join the owner's cluster " +
  "(-metastore.raft.bootstrap-peers), or take over the bucket (npm run rebuild-index, or import a backup). " +
  "If this server's metastore directory was deleted, npm run rebuild-index restores the index.";

function refuse(problem: string, facts: string): OwnershipPlan {
  return { type: "refuse", reason: `${problem}: ${WAYS_OUT} ${facts}` };
}

function factsOf({ ownerId, since, host }: OwnerRecord): string {
  return `owner=${ownerId} since=${since} host=${host}`;
}
