import type { BlockIndex } from "../../src/block-index/block-index.ts";
import type { Partition } from "../../src/block-index/partition.ts";
import type { TenantRows } from "../../src/block-index/partition-tenants.ts";

/**
 * Dumps the parts of the index that affect query results, so that tests can compare two indexes.
 * The dump does not depend on the order in which blocks were registered, and it leaves out the
 * last-registration timestamps.
 */
export function dumpIndex(index: BlockIndex): unknown {
  return index.partitions().map(([number, partition]) => ({
    number,
    minTimeMs: partition.minTimeMs,
    maxTimeMs: partition.maxTimeMs,
    blocks: idsOf(partition).map((id) => index.get(id)),
    tenants: [...partition.tenants]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .filter(([, rows]) => rows.blockCount > 0)
      .map(([tenant, rows]) => ({
        tenant,
        ...partition.tenantTimes(tenant),
        ...dumpTenant(partition, rows),
      })),
  }));
}

function dumpTenant(partition: Partition, rows: TenantRows): object {
  const { blockCount, sizeBytes } = rows;
  const shards = [...rows.shards]
    .toSorted(([a], [b]) => a - b)
    .map(([shard, list]) => ({
      shard,
      ids: Array.from({ length: list.count }, (_, position) => partition.idOf(list.at(position))),
    }));
  return { blockCount, sizeBytes, shards };
}

function idsOf(partition: Partition): string[] {
  return [...partition.rows()].map((row) => partition.idOf(row)).toSorted();
}
