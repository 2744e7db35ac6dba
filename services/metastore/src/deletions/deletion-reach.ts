import type { CompiledDeletion } from "@hearth/block/deletions";
import { decodeDataset } from "../block-index/block-record.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { Partition } from "../block-index/partition.ts";
import type { DatasetDescriptor } from "../block-index/shared-names.ts";
import { descriptorScope, type DescriptorScope } from "./deletion-scopes.ts";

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
    sum.profiles += dataset.profileCount;
    sum.sizeBytes += dataset.sizeBytes;
  });
  if (!isAffected) return;
  if (isCovered) sum.wholeBlocks++;
  else sum.partialBlocks++;
}
