/**
 * Chooses small blocks of a past day to merge into fewer blocks. All rows are kept, but queries
 * over weeks open fewer objects. The size per service is limited, because a query for one hour
 * still reads the whole dataset of a service.
 */
import { TIERS } from "@hearth/block";
import type { BlockNotes } from "./block-notes.ts";
import { MAX_LEVEL } from "./compaction-settings.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import type { GatherRule, TierPlan } from "./tier-plan.ts";

/** Level of gathered blocks. */
export const GATHERED_LEVEL = TIERS.find(({ resolutionMs }) => resolutionMs === 0)!.level;

/** Whether a block may be gathered, judged by its level, size and day. */
export function isGatherable(
  { level, sizeBytes }: BlockPlace,
  dayEndMs: number,
  { sinceMs, beforeMs, maxBlockBytes }: GatherRule,
): boolean {
  return level === MAX_LEVEL && sizeBytes <= maxBlockBytes && dayEndMs > sinceMs && dayEndMs <= beforeMs;
}

/**
 * Groups blocks into the sources of jobs.
 *
 * @param blocks - blocks of one tenant, shard and day, sorted by id.
 */
export function* gatheredTogether(
  blocks: readonly BlockPlace[],
  { index, notes }: { readonly index: BlockIndex; readonly notes: BlockNotes },
  { maxBlocks, maxBytes, gather }: TierPlan,
): Generator<readonly BlockPlace[]> {
  const { maxDatasetBytes, minBlocks } = gather!;
  if (blocks.length < minBlocks) return;
  let taken: BlockPlace[] = [];
  let sizes = new DatasetSizes();
  for (const block of blocks) {
    // Skip blocks that failed together with others, and those that are already large enough.
    if (notes.isSolo(block.id)) continue;
    const own = new DatasetSizes();
    for (const { service, sizeBytes } of index.get(block.id)?.datasets ?? []) own.add(service, sizeBytes);
    if (own.largestBytes > maxDatasetBytes || own.totalBytes > maxBytes) continue;
    const isFull =
      taken.length === maxBlocks ||
      sizes.totalBytes + own.totalBytes > maxBytes ||
      sizes.largestWith(own) > maxDatasetBytes;
    if (isFull) {
      if (taken.length >= minBlocks) yield taken;
      taken = [];
      sizes = new DatasetSizes();
    }
    taken.push(block);
    sizes.addAll(own);
  }
  if (taken.length >= minBlocks) yield taken;
}

/** Stored size by service. */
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

  /** Returns the largest combined size of any service that occurs in `others`. */
  largestWith(others: DatasetSizes): number {
    let largest = 0;
    for (const [service, sizeBytes] of others.#bytes)
      largest = Math.max(largest, sizeBytes + (this.#bytes.get(service) ?? 0));
    return largest;
  }
}
