import { commandForThisServer } from "@hearth/config";
import {
  METASTORE_OWNER_KEY,
  blockObjectKey,
  BLOCKS_PREFIX,
  deadLetterKey,
  SEGMENTS_PREFIX,
  type BlockLocation,
  type ObjectStore,
} from "@hearth/object-store";
import type { BucketOwnerClaim } from "../../state/owner-claim.ts";
import type { FoundBucketOwner, BucketOwnerRecord } from "./owner-record.ts";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockIndex } from "../../block-index/block-index.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { parseBlockKey, type BlockKeyParts } from "../../bucket/read-block.ts";
import { objectExists } from "../../bucket/find-objects.ts";
import { presumedKind } from "../../block-index/block-ref.ts";

/** How the blocks in a bucket relate to those in the index. */
export type BucketContent =
  /** The bucket holds no blocks. */
  | "empty"
  /** At least one block in the bucket is known to the index. */
  | "known"
  /** The bucket holds blocks, but none of them are in the index. */
  | "unknown"
  /**
   * None of the blocks in the index were found in the bucket. This can happen if the bucket's disk
   * is not mounted.
   */
  | "lost";

/** A bucket belongs to one metastore, whose ID is in an object there: the owner record. */
export type OwnershipPlan =
  /** This metastore owns the bucket. */
  | { readonly type: "keep" }
  /** The takeover has succeeded, so the claim's `takesOver` flag should be cleared. */
  | { readonly type: "settle" }
  /** This metastore should write its ID to the bucket's owner record. */
  | { readonly type: "sign"; readonly replaces: boolean }
  | ({ readonly type: "reject"; readonly isLost?: true } & OwnershipProblem);

export interface OwnershipProblem {
  readonly reason: string;
  /** The reason without the owner's host, if it names one. Tenants must not see that host. */
  readonly publicReason?: string;
}

/**
 * Decides who owns the bucket.
 *
 * The owner record may be missing, or may have been corrupted by a power failure or a full disk. In
 * that case, a metastore may claim the bucket only if the blocks stored there match its index. As a
 * result, a metastore that has lost the record keeps its bucket, but one that has
 * lost its index is locked out. An empty bucket can be claimed by any metastore whose index is also
 * empty, and the first claim wins.
 *
 * @param content - inspects the bucket's blocks. It is called only if the bucket has no owner and
 *   no takeover is in progress.
 */
export async function planOwnership(
  claim: BucketOwnerClaim,
  found: FoundBucketOwner,
  content: () => Promise<BucketContent>,
): Promise<OwnershipPlan> {
  if (isOwnedBy(found, claim)) return { type: claim.takesOver ? "settle" : "keep" };
  if (claim.takesOver) return { type: "sign", replaces: found.type !== "absent" };
  if (found.type === "signed") {
    return {
      type: "reject",
      ...withOwner(`the bucket belongs to another metastore: ${ADVICE}`, found.record),
    };
  }
  const has = await content();
  if (has === "lost") return { type: "reject", reason: LOST, isLost: true };
  if (has !== "unknown") return { type: "sign", replaces: found.type === "corrupt" };
  const problem = "the bucket holds blocks that this metastore's index does not know";
  return { type: "reject", reason: `${problem}: ${ADVICE} key=${METASTORE_OWNER_KEY} is ${found.type}` };
}

export function isOwnedBy(found: FoundBucketOwner, { ownerId }: BucketOwnerClaim): boolean {
  return found.type === "signed" && found.record.ownerId === ownerId;
}

/** Explains why the bucket is not taken from an owner that has responded to a liveness probe. */
export function runningOwnerProblem(record: BucketOwnerRecord): OwnershipProblem {
  const problem =
    "the bucket belongs to a metastore that is still running, so it was not taken over: " +
    "run maintenance commands beside that one, or stop it first:";
  return withOwner(problem, record);
}

const REBUILD = commandForThisServer("rebuild-index");

const LOST =
  "the bucket contains none of the indexed blocks: mount its disk, correct -storage.filesystem.dir or -storage.prefix, " +
  `or run '${commandForThisServer("rebuild-index", "-after-restore")}' to continue with what is there. Until then this server stores nothing and serves no queries.`;

/**
 * The advice appended to ownership errors. Keep it short, because users see only the first line of
 * an error and health probes truncate the text.
 */
const ADVICE =
  "this server serves no queries and removes nothing. If its metastore directory was lost, " +
  `run '${REBUILD}' (docs/operations/backup-and-recovery.md). If the owner still exists, use a separate directory ` +
  "(-storage.filesystem.dir or -storage.prefix), or join the owner's cluster (-metastore.raft.bootstrap-peers).";

/** The number of blocks to sample from the index and look for in the bucket. */
const SAMPLES = 16;
/**
 * The maximum number of blocks to sample from one partition. We spread the sample over several
 * partitions, because the blocks in any single partition may all have been lost or compacted.
 */
const SAMPLES_OF_PARTITION = 4;
/**
 * For this long after it got its ID, a segment may be in the bucket without being in the index or
 * having a dead letter (a pending registration).
 */
const ARRIVAL_MS = 15_000;

/**
 * Determines whether the bucket's contents match this metastore's index.
 *
 * To avoid listing the bucket, we first sample a few blocks from the index and look for their
 * objects. If none of the objects exists, we list the bucket and check whether the first block we
 * find is in our index. The listing skips blocks that have a dead letter (a pending registration)
 * or may be about to get one, because segment writers may have stored those blocks before any
 * metastore was running.
 *
 * @throws if the bucket returns a transient error.
 */
export async function bucketContent(
  objectStore: Pick<ObjectStore, "head" | "list">,
  state: MetastoreState,
  nowMs: number,
  signal: AbortSignal,
): Promise<BucketContent> {
  const sample = sampleOf(state.index);
  for (const block of sample) {
    if (await objectExists(objectStore, blockObjectKey(block), signal)) return "known";
  }
  const id = await firstRegistered(objectStore, nowMs, signal);
  if (id !== undefined && (state.index.has(id) || state.compaction.tombstones.has(id))) return "known";
  if (sample.length > 0) return "lost";
  return id === undefined ? "empty" : "unknown";
}

function withOwner(problem: string, { ownerId, since, host }: BucketOwnerRecord): OwnershipProblem {
  const publicReason = `${problem} owner=${ownerId} since=${since}`;
  return { reason: `${publicReason} host=${host}`, publicReason };
}

/**
 * Picks a sample of blocks from the index. We start with the newest partitions, whose blocks are
 * the least likely to have expired.
 */
function sampleOf(index: BlockIndex): BlockLocation[] {
  const blocks: BlockLocation[] = [];
  for (const [, partition] of index.partitions().toReversed()) {
    let ofPartition = 0;
    for (const row of partition.rows()) {
      blocks.push(partition.blockRef(row));
      if (blocks.length === SAMPLES) return blocks;
      if (++ofPartition === SAMPLES_OF_PARTITION) break;
    }
  }
  return blocks;
}

async function firstRegistered(
  objectStore: Pick<ObjectStore, "head" | "list">,
  nowMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const prefix of [BLOCKS_PREFIX, SEGMENTS_PREFIX]) {
    for await (const entry of objectStore.list(prefix, {}, signal)) {
      const keyParts = entry.type === "object" ? parseBlockKey(entry.key) : undefined;
      if (!keyParts) continue;
      // The writer's clock may be ahead of ours.
      if (prefix === SEGMENTS_PREFIX && Math.abs(nowMs - ulidTimeMs(keyParts.id)) < ARRIVAL_MS) continue;
      if (!(await objectExists(objectStore, letterOf(keyParts), signal))) return keyParts.id;
    }
  }
  return undefined;
}

function letterOf({ id, shard, tenant = "" }: BlockKeyParts): string {
  return deadLetterKey({ id, shard, tenant, kind: presumedKind(tenant) });
}
