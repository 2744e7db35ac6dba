import { type BlockMeta, type DatasetMeta, nextKind } from "@hearth/block";
import { ulidTimeMs, type Random } from "@hearth/runtime";
import { ulidAt } from "./blocks.ts";

/**
 * Returns the block metadata that a compaction worker would produce by merging `sources`. All of a
 * tenant's rows go into one block at the next level.
 */
export function mergedBlocks(sources: readonly BlockMeta[], random: Random): BlockMeta[] {
  const byTenant = new Map<string, DatasetMeta[]>();
  for (const { datasets } of sources) {
    for (const one of datasets) byTenant.set(one.tenant, [...(byTenant.get(one.tenant) ?? []), one]);
  }
  const origin = {
    sources: sources.map(({ id }) => id).toSorted((a, b) => (a < b ? -1 : 1)),
    outputCount: byTenant.size,
  };
  const newestMs = Math.max(...sources.map(({ id }) => ulidTimeMs(id)));
  return [...byTenant].map(([tenant, datasets]) => {
    const [first] = datasets;
    const merged = {
      ...first!,
      minTimeMs: Math.min(...datasets.map(({ minTimeMs }) => minTimeMs)),
      maxTimeMs: Math.max(...datasets.map(({ maxTimeMs }) => maxTimeMs)),
      rowCount: rowsOf(datasets),
    };
    const { minTimeMs, maxTimeMs } = merged;
    return {
      formatVersion: 6,
      id: ulidAt(newestMs, random),
      tenant,
      shard: sources[0]!.shard,
      kind: nextKind(sources[0]!.kind),
      minTimeMs,
      maxTimeMs,
      createdBy: "",
      sizeBytes: 10_000,
      datasets: [merged],
      origin,
    };
  });
}

export function rowsOf(datasets: readonly Pick<DatasetMeta, "rowCount">[]): number {
  return datasets.reduce((sum, { rowCount }) => sum + rowCount, 0);
}
