import type { BlockIndex, TenantStats } from "../block-index/block-index.ts";
import type { Partition } from "../block-index/partition.ts";
import { isInside, touches, type DataTimes, type DescriptorScopes } from "./deletion-scopes.ts";
import type { Deletion } from "./deletion.ts";
import type { Deletions } from "./deletions.ts";

/** How deletions affect a dataset. */
export interface DatasetScope {
  /**
   * The deletions that may match rows in the dataset, sorted by deletion number. The list is never
   * empty.
   */
  readonly deletions: readonly Deletion[];
  /**
   * One flag for each of the dataset's label sets, set to 1 if every row with those labels is
   * deleted.
   */
  readonly coveredSets: Uint8Array;
  readonly isCovered: boolean;
}

/**
 * Finds the deletions that affect a dataset and have not yet been applied to it. Returns undefined
 * if there are none.
 *
 * @param times - the dataset's time range.
 */
export function datasetScope(
  scopes: Pick<DescriptorScopes, "ofDescriptor">,
  { partition, row }: { readonly partition: Partition; readonly row: number },
  descriptorNumber: number,
  times: DataTimes,
): DatasetScope | undefined {
  const ofDescriptor = scopes.ofDescriptor(partition, descriptorNumber);
  if (ofDescriptor.length === 0) return undefined;
  const touching = ofDescriptor.filter((scope) => touches(scope, times, partition, row));
  if (touching.length === 0) return undefined;
  const coveredSets = new Uint8Array(touching[0]!.coveredSets.length);
  let isCovered = false;
  for (const { deletion, coveredSets: sets, isWhole } of touching) {
    if (!isInside(times, deletion)) continue;
    for (let set = 0; set < sets.length; set++) coveredSets[set]! |= sets[set]!;
    isCovered ||= isWhole;
  }
  isCovered ||= coveredSets.length > 0 && coveredSets.every((isSetCovered) => isSetCovered === 1);
  return { deletions: touching.map(({ deletion }) => deletion), coveredSets, isCovered };
}

/**
 * Returns a tenant's statistics, excluding any data that is known to be deleted. Returns undefined
 * if the tenant has no data left.
 */
export function visibleStats(
  index: BlockIndex,
  { scopes, table, affected }: Deletions,
  tenant: string,
): TenantStats | undefined {
  const stored = index.tenantStats(tenant);
  const isAffected = table.ofTenant(tenant).some(({ number }) => affected.countOf(number) > 0);
  if (!stored || !isAffected) return stored;
  let blockCount = 0;
  let sizeBytes = 0;
  let minTimeMs = Infinity;
  let maxTimeMs = -Infinity;
  for (const [, partition] of index.partitions()) {
    for (const list of partition.tenants.get(tenant)?.shards.values() ?? []) {
      for (let position = 0; position < list.count; position++) {
        const row = list.at(position);
        if (partition.isRollup(row)) continue;
        let isVisible = false;
        partition.forEachDataset(row, (descriptor, numbers) => {
          if (partition.vocabulary.descriptor(descriptor).tenant !== tenant) return;
          const times = partition.datasetTimes(row, numbers);
          if (datasetScope(scopes, { partition, row }, descriptor, times)?.isCovered) return;
          isVisible = true;
          minTimeMs = Math.min(minTimeMs, times.minTimeMs);
          maxTimeMs = Math.max(maxTimeMs, times.maxTimeMs);
          numbers.integer();
          sizeBytes += numbers.integer();
        });
        if (isVisible) blockCount++;
      }
    }
  }
  return blockCount === 0 ? undefined : { ...stored, blockCount, sizeBytes, minTimeMs, maxTimeMs };
}
