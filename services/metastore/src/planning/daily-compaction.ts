/**
 * Plans daily compaction, which merges the small blocks from a past day into fewer, larger blocks.
 * It keeps every row, and lets queries that span weeks open fewer objects.
 *
 * We limit how much data each service may have in a daily block, because even a one-hour query
 * has to read the service's whole dataset.
 */
import { MAX_LEVEL } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { BlockNotes } from "../compaction/block-notes.ts";
import type { DailyRule, PastDayPlan } from "../compaction/past-day-plan.ts";

/** Returns whether a block is eligible, based on its kind, size and day. */
export function isDueForDaily(
  { kind, sizeBytes }: BlockRef,
  dayEndMs: number,
  { sinceMs, beforeMs, maxBlockBytes }: DailyRule,
): boolean {
  const isFullyMerged = kind.type === "merged" && kind.level === MAX_LEVEL;
  return isFullyMerged && sizeBytes <= maxBlockBytes && dayEndMs > sinceMs && dayEndMs <= beforeMs;
}

/**
 * Splits blocks into groups. Each group becomes one job, which merges the blocks without
 * changing their rows.
 *
 * @param blocks - blocks from a single tenant, shard and day, sorted by ID.
 */
export function* dailyGroups(
  blocks: readonly BlockRef[],
  { index, notes }: { readonly index: BlockIndex; readonly notes: BlockNotes },
  { maxBlocks, maxBytes, daily }: PastDayPlan,
): Generator<readonly BlockRef[]> {
  const { maxDatasetBytes, minBlocks } = daily!;
  if (blocks.length < minBlocks) return;
  let batch: BlockRef[] = [];
  let sizes = new DatasetSizes();
  for (const block of blocks) {
    // Skip blocks that must be compacted alone because of an earlier failure. Also skip blocks that
    // exceed the size limits on their own.
    if (notes.isSolo(block.id)) continue;
    const own = new DatasetSizes();
    for (const { service, sizeBytes } of index.get(block.id)?.datasets ?? []) own.add(service, sizeBytes);
    if (own.largestBytes > maxDatasetBytes || own.totalBytes > maxBytes) continue;
    const isFull =
      batch.length === maxBlocks ||
      sizes.totalBytes + own.totalBytes > maxBytes ||
      sizes.largestWith(own) > maxDatasetBytes;
    if (isFull) {
      if (batch.length >= minBlocks) yield batch;
      batch = [];
      sizes = new DatasetSizes();
    }
    batch.push(block);
    sizes.addAll(own);
  }
  if (batch.length >= minBlocks) yield batch;
}

/** Tracks the total stored size of each service's datasets. */
class DatasetSizes {
  readonly #bytes = new Map<string, number>();
  totalBytes = 0;

  add(service: string, sizeBytes: number): void {
    this.#bytes.set(service, (this.#bytes.get(service) ?? 0) + sizeBytes);
    this.totalBytes += sizeBytes;
  }

  addAll(others: DatasetSizes): void {
    for (const [service, sizeBytes] of others.#bytes) this.add(service, sizeBytes);
  }

  get largestBytes(): number {
    return Math.max(0, ...this.#bytes.values());
  }

  /**
   * Returns how large the largest dataset would be if `others` were added to these sizes. Only the
   * services in `others` are considered, and neither object is modified.
   */
  largestWith(others: DatasetSizes): number {
    let largest = 0;
    for (const [service, sizeBytes] of others.#bytes)
      largest = Math.max(largest, sizeBytes + (this.#bytes.get(service) ?? 0));
    return largest;
  }
}
