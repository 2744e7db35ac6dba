import type { Stepwise } from "@hearth/runtime";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { Partition } from "../block-index/partition.ts";

/** Says which blocks have expired. */
export interface Expiry {
  /**
   * The retention cutoff for each tenant, in Unix milliseconds. Data older than the cutoff has
   * expired. Tenants without an entry keep all of their data.
   */
  readonly cutoffs: ReadonlyMap<string, number>;
  readonly maxBlocks: number;
  /** A further condition for each tenant of a block, whose newest profile is from `newestMs`. */
  readonly isDue?: (block: string, tenant: string, newestMs: number) => boolean;
}

/**
 * Finds up to `maxBlocks` blocks whose data has fully expired. A segment qualifies only when the
 * data of every tenant in it has expired. The result is sorted by partition and then by ID. The
 * index may change between the steps, so some of the blocks may have left it.
 */
export function* expiredBlocks(index: BlockIndex, expiry: Expiry): Stepwise<BlockRef[]> {
  const { cutoffs, maxBlocks } = expiry;
  const found: BlockRef[] = [];
  const latestMs = Math.max(...cutoffs.values());
  for (const [, partition] of index.partitions()) {
    if (partition.minTimeMs >= latestMs) continue;
    const here: BlockRef[] = [];
    for (const row of partition.rows()) {
      yield;
      if (partition.rowEndsBefore(row, latestMs) && isExpired(partition, row, expiry)) {
        here.push(partition.blockRef(row));
      }
    }
    here.sort((a, b) => (a.id < b.id ? -1 : 1));
    found.push(...here.slice(0, maxBlocks - found.length));
    if (found.length >= maxBlocks) break;
  }
  return found;
}

function isExpired(partition: Partition, row: number, { cutoffs, isDue }: Expiry): boolean {
  for (const [tenant, maxTimeMs] of partition.newestOf(row)) {
    const cutoffMs = cutoffs.get(tenant);
    if (cutoffMs === undefined || maxTimeMs >= cutoffMs) return false;
    if (isDue && !isDue(partition.idOf(row), tenant, maxTimeMs)) return false;
  }
  return true;
}
