/**
 * Removes outdated blocks from an index. A restored index still lists blocks that were compacted or
 * deleted after the backup was taken. A current one still lists the sources of a job whose outputs
 * the rebuild found before the worker reported them. If these blocks stayed in the index, queries
 * would either count rows twice or warn about missing objects forever.
 *
 * Dropping a block from the index also deletes its object, so we must be sure that the block is
 * outdated. The rebuild's own findings are not enough, because the rebuild may have been pointed at
 * the wrong bucket. A block counts as replaced only if its replacements are confirmed to be in the
 * index. A block counts as missing only if the metastore itself cannot find the object.
 */
import type { Client } from "@connectrpc/connect";
import type { CompactionAdminService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { retry, type Clock, type Random } from "@hearth/runtime";

import { OUTAGE_RETRIES } from "../../bucket/retry-policy.ts";
import type { BucketInventory } from "./bucket-inventory.ts";

export type PrunedIndex = Pick<Client<typeof IndexService>, "getBlocks"> &
  Pick<Client<typeof CompactionAdminService>, "findMissingBlocks" | "releaseBlocks">;

interface Deps {
  readonly pruning: PrunedIndex;
  readonly clock: Clock;
  readonly random: Random;
}

const BLOCKS_PER_CALL = 100;

/**
 * Removes blocks from the index if they have been replaced or their objects are missing.
 *
 * @param inventory - the bucket's inventory, after the rebuild has finished registering blocks.
 * @returns the number of blocks removed from the index.
 */
export async function removeOutdated(
  deps: Deps,
  inventory: BucketInventory,
  { removesMissing }: { readonly removesMissing: boolean },
  signal: AbortSignal,
): Promise<number> {
  const replaced = await findReplaced(deps, inventory, signal);
  const outdated = [...replaced, ...(removesMissing ? await findMissing(deps, signal) : [])];
  let removedCount = 0;
  for (const blocks of batchesOf(outdated)) {
    const giveUp = () => deps.pruning.releaseBlocks({ blocks, giveUp: true }, { signal });
    removedCount += (await retry(giveUp, OUTAGE_RETRIES, deps, signal)).releasedCount;
  }
  return removedCount;
}

async function findReplaced(deps: Deps, inventory: BucketInventory, signal: AbortSignal): Promise<string[]> {
  // Confirm that the registered compaction outputs are really in the index. If the metastore has
  // already marked a block as lost, registration reports success without adding it.
  for (const entries of batchesOf(inventory.inState("registered").filter(({ isSegment }) => !isSegment))) {
    const lookUp = () => deps.pruning.getBlocks({ ids: entries.map(({ id }) => id) }, { signal });
    const { blocks } = await retry(lookUp, OUTAGE_RETRIES, deps, signal);
    for (const entry of entries) if (!blocks.some(({ id }) => id === entry.id)) entry.state = "left-out";
  }
  // If the plan wants to register a block, that block holds rows that are still needed. We mark
  // such blocks as `left-out` to protect them from removal, and plan again until there is nothing
  // left to register. The blocks that are still `open` at that point are safe to remove, because
  // all of their rows are also in blocks that we know are in the index.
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
    const find = () => deps.pruning.findMissingBlocks({ afterBlock }, { signal });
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
