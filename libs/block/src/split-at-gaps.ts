/**
 * The metastore's index knows only the first and the last time of a dataset, and must assume
 * profiles at any time in between. One late profile would thus invalidate the rollups (downsampled
 * copies) of all that time. So a block gets several datasets for a service whose profiles lie far
 * apart.
 */
import type { DatasetMeta } from "./block-meta.ts";

type Times = Pick<DatasetMeta, "minTimeMs" | "maxTimeMs">;

/** Each dataset repeats symbols and takes memory in the index, so only the longest gaps count. */
const MAX_GAPS = { perService: 7, perBlock: 16_384 };

/**
 * Divides the items of a service wherever a whole period has none of them. The groups are in order
 * of time, and their items keep their order. Equal times, and thus duplicates from retried pushes,
 * stay together.
 *
 * @param options.serviceCount - the number of services in the block.
 */
export function splitAtGaps<Item>(
  items: readonly Item[],
  timesOf: (item: Item) => Times,
  { periodMs, serviceCount }: { readonly periodMs: number; readonly serviceCount: number },
): Item[][] {
  const gaps: { endMs: number; periodCount: number }[] = [];
  let lastMs: number | undefined;
  for (const { minTimeMs, maxTimeMs } of items.map(timesOf).sort((a, b) => a.minTimeMs - b.minTimeMs)) {
    lastMs ??= minTimeMs;
    const periodCount = Math.floor(minTimeMs / periodMs) - Math.floor(lastMs / periodMs) - 1;
    if (periodCount > 0) gaps.push({ endMs: minTimeMs, periodCount });
    lastMs = Math.max(lastMs, maxTimeMs);
  }
  const longest = gaps
    .sort((a, b) => b.periodCount - a.periodCount)
    .slice(0, Math.min(MAX_GAPS.perService, MAX_GAPS.perBlock / serviceCount));
  const groups = Array.from({ length: longest.length + 1 }, (): Item[] => []);
  for (const item of items)
    groups[longest.filter(({ endMs }) => endMs <= timesOf(item).minTimeMs).length]!.push(item);
  return groups;
}
