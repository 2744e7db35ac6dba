/**
 * Removes outdated blocks from an index. A restored index still lists blocks that were compacted or
 * deleted after the backup was taken. A current one still lists the sources of a job whose outputs
 * the rebuild found before the worker reported them. If these blocks stayed in the index, queries
 * would either count rows twice or warn about missing objects forever.
 *
 * Dropping a replaced block also deletes its object, so we must be sure that the block is
 * outdated. The rebuild's own findings are not enough, because the rebuild may have been pointed at
 * the wrong bucket. A block counts as replaced only if its replacements are confirmed to be in the
 * index. A block counts as missing only if the metastore itself cannot find the object.
 */
import type { Client } from "@connectrpc/connect";
import type { CompactionAdminService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { retry, type Clock, type Random } from "@hearth/runtime";

import { OUTAGE_RETRIES } from "../../bucket/retry-policy.ts";
import type { BucketInventory, InventoryEntry } from "./bucket-inventory.ts";
import { placeToWire } from "../../compaction/decision-codec.ts";

export type PrunedIndex = Pick<Client<typeof IndexService>, "getBlocks"> &
  Pick<Client<typeof CompactionAdminService>, "discardObjects" | "findMissingBlocks" | "releaseBlocks">;

interface Deps {
  readonly pruning: PrunedIndex;
  readonly clock: Clock;
  readonly random: Random;
}

const BLOCKS_PER_CALL = 100;

/**
 * Checks that the blocks that a rebuild has registered are really in the index, and discards those
 * that they replace, registered or not. If such an object stayed, a later rebuild could no longer
 * tell what it was merged into, and would register its profiles a second time.
 *
 * @returns the number of blocks that have left the index, and of those that the metastore has kept
 *   out of it because they have tombstones.
 */
export async function removeReplaced(
  deps: Deps,
  inventory: BucketInventory,
  signal: AbortSignal,
): Promise<{ outdatedCount: number; discardedCount: number }> {
  const keptOut = await notInIndex(deps, inventory.inState("registered"), signal);
  const leftovers = await notInIndex(deps, inventory.inState("open"), signal);
  for (const entry of keptOut) entry.state = "left-out";
  const entries = new Set([...keptOut, ...leftovers, ...(await findReplaced(deps, inventory, signal))]);
  // Sources go before their outputs, which are the only record of what became of them.
  const replaced = Array.from(entries, (entry) => inventory.placeOf(entry)).sort((a, b) => a.level - b.level);
  let outdatedCount = 0;
  for (const places of batchesOf(replaced)) {
    const discard = () => deps.pruning.discardObjects({ objects: places.map(placeToWire) }, { signal });
    outdatedCount += (await retry(discard, OUTAGE_RETRIES, deps, signal)).registeredCount;
  }
  return { outdatedCount, discardedCount: keptOut.length };
}

/** Removes missing blocks from the index, and returns how many of them were in it. */
export async function dropMissing(
  deps: Deps,
  ids: readonly string[],

  signal: AbortSignal,
): Promise<number> {
  let removedCount = 0;
  for (const blocks of batchesOf(ids)) {
    const release = () => deps.pruning.releaseBlocks({ blocks, giveUp: true, areMissing: true }, { signal });
    removedCount += (await retry(release, OUTAGE_RETRIES, deps, signal)).releasedCount;
  }
  return removedCount;
}

async function notInIndex(
  deps: Deps,
  all: readonly InventoryEntry[],
  signal: AbortSignal,
): Promise<InventoryEntry[]> {
  const absent: InventoryEntry[] = [];
  for (const entries of batchesOf(all)) {
    const lookUp = () => deps.pruning.getBlocks({ ids: entries.map(({ id }) => id) }, { signal });
    const { blocks } = await retry(lookUp, OUTAGE_RETRIES, deps, signal);
    absent.push(...entries.filter((entry) => !blocks.some(({ id }) => id === entry.id)));
  }
  return absent;
}

async function findReplaced(
  deps: Deps,
  inventory: BucketInventory,
  signal: AbortSignal,
): Promise<InventoryEntry[]> {
  // If the plan wants to register a block, that block holds rows that are still needed. We mark
  // such blocks as `left-out` to protect them from removal, and plan again until there is nothing
  // left to register. The blocks that are still `open` at that point are safe to remove, because
  // all of their rows are also in blocks that we know are in the index.
  for (;;) {
    const { toRegister } = await inventory.plan(deps.clock, signal);
    if (toRegister.length === 0) return inventory.inState("open");
    for (const entry of toRegister) entry.state = "left-out";
  }
}

/** Returns the IDs of the registered blocks whose objects the metastore cannot find. */
export async function findMissing(deps: Deps, signal: AbortSignal): Promise<string[]> {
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
