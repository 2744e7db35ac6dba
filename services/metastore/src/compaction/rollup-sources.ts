import { isDerived, type TimeSpan } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import { findRows } from "../block-index/found-rows.ts";

/** Yields the blocks and segments that have datasets of a tenant in a period, and counts those. */
export function* rollupSources(
  index: BlockIndex,
  tenant: string,
  period: TimeSpan,
): Generator<BlockPlace & { readonly datasetCount: number }, undefined> {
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
        (kind) => partition.vocabulary.kind(kind).tenant === tenant,
      );
      const place = partition.place(row);
      if (datasetCount > 0 && !isDerived(place)) yield { ...place, datasetCount };
    }
  }
}
