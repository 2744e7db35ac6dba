import type { TimeSpan } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import { findRows } from "../block-index/found-rows.ts";

/**
 * Yields the sources of a rollup (a downsampled copy of a period): the blocks and segments that
 * have datasets of the tenant in the period, each with the number of those datasets.
 */
export function* rollupSources(
  index: BlockIndex,
  tenant: string,
  period: TimeSpan,
): Generator<BlockRef & { readonly datasetCount: number }, undefined> {
  const overlaps = (times?: { minTimeMs: number; maxTimeMs: number }): boolean =>
    times !== undefined && times.minTimeMs < period.endMs && times.maxTimeMs >= period.startMs;
  // A tenant's times may be stale, but are then only too wide.
  const partitions = index
    .partitionsOverlapping(period)
    .filter(({ tenants }) => overlaps(tenants.get(tenant)));
  for (const { partition, rows } of findRows(partitions, { ...period, tenants: [tenant] })) {
    for (const row of rows) {
      let datasetCount = 0;
      partition.forEachDataset(
        row,
        (_, numbers) => (datasetCount += overlaps(partition.datasetTimes(row, numbers)) ? 1 : 0),
        (descriptor) => partition.vocabulary.descriptor(descriptor).tenant === tenant,
      );
      const ref = partition.blockRef(row);
      if (datasetCount > 0 && ref.kind.type !== "rollup") yield { ...ref, datasetCount };
    }
  }
}
