/**
 * A backup lists blocks that were compacted or deleted after it was made. Once a rebuild has
 * registered their successors, queries would count their rows twice, or warn about their missing
 * objects forever.
 *
 * Giving a block up also deletes its object. So a block counts as replaced only by blocks that the
 * index confirms, and as missing only if the metastore itself cannot find it: the rebuild may have
 * been pointed at the wrong bucket.
 */
import type { Client } from "@connectrpc/connect";
import type { CompactionAdminService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { retry, type Clock, type Random } from "@hearth/runtime";

import { OUTAGE_RETRIES } from "../../bucket/retry-policy.ts";
import type { BucketInventory } from "./bucket-inventory.ts";

export type RestoredIndex = Pick<Client<typeof IndexService>, "getBlocks"> &
  Pick<Client<typeof CompactionAdminService>, "findMissingBlocks" | "releaseBlocks">;

interface Deps {
  readonly restored: RestoredIndex;
  readonly clock: Clock;
  readonly random: Random;
}

const BLOCKS_PER_CALL = 100;

/**
 * @param inventory - the bucket, after the rebuild has registered its blocks.
 * @returns the number of blocks that have left the index.
 */
export async function removeOutdated(
  deps: Deps,
  inventory: BucketInventory,
  signal: AbortSignal,
): Promise<number> {
  const outdated = [...(await findReplaced(deps, inventory, signal)), ...(await findMissing(deps, signal))];
  let removedCount = 0;
  for (const blocks of batchesOf(outdated)) {
    const giveUp = () => deps.restored.releaseBlocks({ blocks, giveUp: true }, { signal });
    removedCount += (await retry(giveUp, OUTAGE_RETRIES, deps, signal)).releasedCount;
  }
  return removedCount;
}

async function findReplaced(deps: Deps, inventory: BucketInventory, signal: AbortSignal): Promise<string[]> {
  // The metastore acknowledges the registration of a block that it has given up, but ignores it.
  for (const entries of batchesOf(inventory.inState("registered").filter(({ isSegment }) => !isSegment))) {
    const lookUp = () => deps.restored.getBlocks({ ids: entries.map(({ id }) => id) }, { signal });
    const { blocks } = await retry(lookUp, OUTAGE_RETRIES, deps, signal);
    for (const entry of entries) if (!blocks.some(({ id }) => id === entry.id)) entry.state = "left-out";
  }
  // A block that is still open at the end has all its rows in confirmed blocks.
  for (;;) {
    const { toRegister } = await inventory.plan(deps.clock, signal);
    if (toRegister.length === 0) return inventory.inState("open").map(({ id }) => id);
    for (const entry of toRegister) entry.state = "left-out";
  }
}

async function findMissing(deps: Deps, signal: AbortSignal): Promise<string[]> {
  const missing: string[] = [];
  let afterBlock = "";
  do {
    const find = () => deps.restored.findMissingBlocks({ afterBlock }, { signal });
    const { blocks, lastBlock } = await retry(find, OUTAGE_RETRIES, deps, signal);
    missing.push(...blocks);
    afterBlock = lastBlock;
  } while (afterBlock !== "");
  return missing;
}

function* batchesOf<T>(items: readonly T[]): Generator<T[]> {
  for (let start = 0; start < items.length; start += BLOCKS_PER_CALL)
    yield items.slice(start, start + BLOCKS_PER_CALL);
}
