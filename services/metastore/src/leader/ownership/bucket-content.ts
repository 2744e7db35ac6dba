import {
  blockObjectKey,
  BLOCKS_PREFIX,
  deadLetterKey,
  SEGMENTS_PREFIX,
  type BlockLocation,
  type ObjectStore,
} from "@hearth/object-store";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockIndex } from "../../block-index/block-index.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { parseBlockKey, type BlockKeyParts } from "../../bucket/classify-object.ts";
import type { BucketContent } from "./plan-ownership.ts";
import { objectExists } from "../../bucket/look-up.ts";
import { presumedKind } from "../../block-index/block-ref.ts";

/** The number of blocks to sample from the index and look for in the bucket. */
const SAMPLES = 16;
/**
 * The maximum number of blocks to sample from one partition. We spread the sample over several
 * partitions, because the blocks in any single partition may all have been lost or compacted.
 */
const SAMPLES_OF_PARTITION = 4;
/** A segment may lack both a registration and a dead letter for this long after it got its ID. */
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
