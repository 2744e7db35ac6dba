/** Tells from the index alone how much data deletions hide, or a new one would remove. */
import type { CompiledDeletion } from "@hearth/block/deletions";
import { decodeDataset } from "../block-index/block-record.ts";
import type { BlockIndex, TenantStats } from "../block-index/block-index.ts";
import type { Partition } from "../block-index/partition.ts";
import type { DatasetDescriptor } from "../block-index/shared-names.ts";
import {
  descriptorScope,
  type DescriptorScope,
  isInside,
  touches,
  type DataTimes,
  type DescriptorScopes,
} from "./deletion-scopes.ts";
import type { Deletion } from "./deletion.ts";
import type { Deletions } from "./deletions.ts";

/** Stands in for a dataset's names. We need only its numbers, and building labels takes time. */
const NO_NAMES: DatasetDescriptor = { tenant: "", service: "", labelSets: [] };

/** Estimated effect of a deletion, based on the index. */
export interface DeletionReach {
  /**
   * The number of blocks that would be removed outright, because the deletion matches all of their
   * rows.
   */
  readonly wholeBlocks: number;
  /**
   * The number of blocks that would have to be rewritten, because some of their rows may survive
   * the deletion.
   */
  readonly partialBlocks: number;
  /**
   * An upper bound on the number of profiles that would be deleted, obtained by counting every row
   * in the affected datasets.
   */
  readonly profiles: number;
  /** Stored size of the affected datasets. */
  readonly sizeBytes: number;
}

/**
 * Estimates how much data a deletion would affect. This scans the index entry of every block that
 * holds data for the tenant.
 */
export function reachOf(index: BlockIndex, deletion: CompiledDeletion): DeletionReach {
  const sum = { wholeBlocks: 0, partialBlocks: 0, profiles: 0, sizeBytes: 0 };
  const scopes = new Map<DatasetDescriptor, DescriptorScope<CompiledDeletion> | undefined>();
  for (const [, partition] of index.partitions()) {
    for (const list of partition.tenants.get(deletion.tenant)?.shards.values() ?? []) {
      for (let position = 0; position < list.count; position++) {
        addRow(sum, { partition, row: list.at(position) }, deletion, scopes);
      }
    }
  }
  return sum;
}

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
  /** Whether every row of the dataset is deleted. */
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
          // The dataset's record continues with its offset, which we skip, and its size.
          numbers.integer();
          sizeBytes += numbers.integer();
        });
        if (isVisible) blockCount++;
      }
    }
  }
  return blockCount === 0 ? undefined : { ...stored, blockCount, sizeBytes, minTimeMs, maxTimeMs };
}

/** Adds one block to `sum`. Here, `row` is the block's position in the index, not a profile. */
function addRow(
  sum: { -readonly [K in keyof DeletionReach]: number },
  { partition, row }: { readonly partition: Partition; readonly row: number },
  deletion: CompiledDeletion,
  scopes: Map<DatasetDescriptor, DescriptorScope<CompiledDeletion> | undefined>,
): void {
  if (partition.isRollup(row)) return;
  let isAffected = false;
  let isCovered = true;
  partition.forEachDataset(row, (number, numbers) => {
    const descriptor = partition.vocabulary.descriptor(number);
    if (!scopes.has(descriptor)) {
      scopes.set(
        descriptor,
        descriptor.tenant === deletion.tenant ? descriptorScope(descriptor, deletion) : undefined,
      );
    }
    const scope = scopes.get(descriptor);
    const dataset = scope && decodeDataset(numbers, NO_NAMES, partition.minTimeOf(row));
    if (!dataset || dataset.minTimeMs >= deletion.endMs || dataset.maxTimeMs < deletion.startMs) {
      isCovered = false;
      return;
    }
    isAffected = true;
    isCovered &&=
      scope.isWhole && dataset.minTimeMs >= deletion.startMs && dataset.maxTimeMs < deletion.endMs;
    sum.profiles += dataset.rowCount;
    sum.sizeBytes += dataset.sizeBytes;
  });
  if (!isAffected) return;
  if (isCovered) sum.wholeBlocks++;
  else sum.partialBlocks++;
}
