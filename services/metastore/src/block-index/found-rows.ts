import { grown } from "@hearth/columns";
import type { Partition, SearchRange } from "./partition.ts";

/** The rows of one tenant, partition and shard, as the positions `[start, end)` in one array. */
interface RowRange {
  readonly partition: Partition;
  readonly shard: number;
  readonly start: number;
  readonly end: number;
}

/** The rows (one per block) of one index partition and shard, sorted by block ID. */
export interface ShardRows {
  readonly partition: Partition;
  readonly shard: number;
  readonly rows: Iterable<number>;
}

/**
 * Finds the blocks that overlap a time range and hold data for any of the given tenants, sorted by
 * shard and then by ID.
 *
 * The call only copies row numbers, which is fast. The result shows the index as it was at that
 * moment, and can be read while the index changes: a partition keeps the records of removed blocks,
 * and is replaced rather than changed to get rid of them.
 *
 * @param partitions - in order of creation time.
 */
export function findRows(
  partitions: readonly Partition[],
  query: SearchRange & { readonly tenants: readonly string[] },
): Iterable<ShardRows> {
  const tenants = new Set(query.tenants);
  const rowRanges: RowRange[] = [];
  let rows = new Uint32Array(0);
  let count = 0;
  for (const partition of partitions) {
    for (const tenant of tenants) {
      for (const [shard, list] of partition.tenants.get(tenant)?.shards ?? []) {
        const start = count;
        rows = grown(rows, count + list.count);
        for (let position = 0; position < list.count; position++) {
          const row = list.at(position);
          if (partition.rowOverlaps(row, query)) rows[count++] = row;
        }
        if (count > start) rowRanges.push({ partition, shard, start, end: count });
      }
    }
  }
  return byShard(rowRanges, rows);
}

function* byShard(rowRanges: readonly RowRange[], rows: Uint32Array): Generator<ShardRows> {
  const shards = [...Map.groupBy(rowRanges, ({ shard }) => shard)].sort(([a], [b]) => a - b);
  for (const [shard, ofShard] of shards) {
    for (const [partition, ofTenants] of Map.groupBy(ofShard, (rowRange) => rowRange.partition)) {
      const lists = ofTenants.map(({ start, end }) => rows.subarray(start, end));
      yield { partition, shard, rows: lists.length === 1 ? lists[0]! : joined(partition, lists) };
    }
  }
}

/**
 * A segment (a block that several tenants share) is in the list of each of its tenants, but must be
 * found only once.
 */
function joined(partition: Partition, lists: readonly Uint32Array[]): number[] {
  return [...new Set(lists.flatMap((list) => [...list]))].sort((a, b) => partition.compareRows(a, b));
}
