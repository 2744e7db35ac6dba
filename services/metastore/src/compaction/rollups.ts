import type { RollupPeriod, TimeSpan } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import { findRows } from "../block-index/found-rows.ts";

export type RollupEntry = RollupPeriod &
  (
    | { readonly type: "block"; readonly id: string }
    | { readonly type: "job"; readonly id: number }
    /** A job has ended without a rollup. It is not repeated until the period's data changes. */
    | { readonly type: "empty" | "failed"; readonly id: number }
  );

/**
 * Finds rollups (downsampled copies of a period) and their jobs by tenant and time. The table is
 * not saved in snapshots, but its `block` and `job` entries are recreated from one. The rest
 * differs between nodes, so only planning may depend on it.
 */
export class RollupTable {
  /** The fencing token of the rollup job that was assigned last. */
  lastFencingToken = 0;
  /** Sorted by end, latest first, so that a search for recent times can stop at the first entry. */
  readonly #byTenant = new Map<string, readonly RollupEntry[]>();

  add(tenant: string, entry: RollupEntry): void {
    const entries = [...(this.#byTenant.get(tenant) ?? []), entry];
    entries.sort((a, b) => b.endMs - a.endMs);
    this.#byTenant.set(tenant, entries);
  }

  delete(tenant: string, id: RollupEntry["id"]): void {
    const left = this.#byTenant.get(tenant)?.filter((entry) => entry.id !== id) ?? [];
    if (left.length > 0) this.#byTenant.set(tenant, left);
    else this.#byTenant.delete(tenant);
  }

  overlapping(tenant: string, { startMs, endMs }: TimeSpan): RollupEntry[] {
    const found: RollupEntry[] = [];
    for (const entry of this.#byTenant.get(tenant) ?? []) {
      if (entry.endMs <= startMs) break;
      if (entry.startMs < endMs) found.push(entry);
    }
    return found;
  }

  /** Returns whether a rollup of this period, or of a longer one around it, is registered. */
  isServed(tenant: string, period: RollupPeriod): boolean {
    return this.overlapping(tenant, period).some(
      ({ type, kind }) => type === "block" && kind.periodMs >= period.kind.periodMs,
    );
  }

  /** Returns the IDs of all registered rollups. */
  blocks(): string[] {
    return [...this.#byTenant.values()].flat().flatMap(({ type, id }) => (type === "block" ? [id] : []));
  }
}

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
  // A partition's time range for a tenant may be outdated, but is then too wide, never too narrow.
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
