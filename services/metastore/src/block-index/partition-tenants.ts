import type { BlockMeta } from "@hearth/block";
import { type DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { RowList } from "./row-list.ts";

/**
 * A tenant's rows (one per block) in a partition, which is six hours of the block index. The totals
 * omit rollups, which are downsampled copies of other blocks.
 */
export interface TenantRows {
  readonly shards: Map<number, RowList>;
  blockCount: number;
  /**
   * The total size of the tenant's own blocks, plus the size of its datasets in shared segments.
   */
  sizeBytes: number;
  /**
   * The time range of the tenant's data, both ends inclusive. These fields can be stale, so use
   * `Partition.tenantTimes` to read them.
   */
  minTimeMs: number;
  maxTimeMs: number;
  /**
   * Whether the time range may be out of date because a block was removed after the range was
   * computed.
   */
  areTimesStale: boolean;
  /** The time at which the tenant's most recent block was registered, in Unix milliseconds. */
  lastIngestMs: number;
  /** Hash of the tenant's name. */
  readonly nameHash: HashWords;
}

type ListedBlock = Pick<BlockMeta, "shard" | "kind" | "sizeBytes">;

/** The measured memory of the objects of a tenant, a row list and a row in a list. */
const BYTES = { tenant: 420, list: 290, listed: 6 } as const;

/** The hasher is only used within one call, so all partitions can share it. */
const hash = new ElementHash();

/** Lists the rows of one partition by tenant and shard, in the order of their block IDs. */
export class PartitionTenants {
  readonly byName = new Map<string, TenantRows>();
  readonly #digest: DigestSum;
  readonly #compareRows: (a: number, b: number) => number;
  #listBytes = 0;

  /** @param digest - the partition's checksum, which covers each tenant's `lastIngestMs`. */
  constructor(digest: DigestSum, compareRows: (a: number, b: number) => number) {
    this.#digest = digest;
    this.#compareRows = compareRows;
  }

  get sizeBytes(): number {
    return BYTES.tenant * this.byName.size + this.#listBytes;
  }

  /** Returns the tenant's rows, and adds the tenant if it is new. */
  rowsOf(tenant: string): TenantRows {
    let rows = this.byName.get(tenant);
    if (!rows) {
      rows = {
        shards: new Map(),
        blockCount: 0,
        sizeBytes: 0,
        minTimeMs: Infinity,
        maxTimeMs: -Infinity,
        areTimesStale: false,
        lastIngestMs: 0,
        nameHash: new ElementHash().begin(ELEMENT.lastIngest).text(tenant).end(),
      };
      this.byName.set(tenant, rows);
      this.#digest.add(hashLastIngest(rows));
    }
    return rows;
  }

  /** Adds a row to the tenant's list and counts. `createdMs` is the time in the block's ID. */
  list(rows: TenantRows, row: number, block: ListedBlock, createdMs: number): void {
    if (block.kind.type !== "rollup") rows.blockCount++;
    if (hasOwnProfiles(block)) rows.sizeBytes += block.sizeBytes;
    let list = rows.shards.get(block.shard);
    this.#listBytes += BYTES.listed + (list ? 0 : BYTES.list);
    if (!list) rows.shards.set(block.shard, (list = new RowList()));
    list.insert(row, createdMs, this.#compareRows);
  }

  /** Undoes {@link list}, and marks the tenant's time range as stale. */
  unlist(rows: TenantRows, row: number, block: ListedBlock): void {
    if (block.kind.type !== "rollup") rows.blockCount--;
    rows.areTimesStale = true;
    if (hasOwnProfiles(block)) rows.sizeBytes -= block.sizeBytes;
    const list = rows.shards.get(block.shard);
    list?.remove(row, this.#compareRows);
    this.#listBytes -= BYTES.listed + (list?.count === 0 ? BYTES.list : 0);
    if (list?.count === 0) rows.shards.delete(block.shard);
  }

  setLastIngest(rows: TenantRows, lastIngestMs: number): void {
    this.#digest.subtract(hashLastIngest(rows));
    rows.lastIngestMs = lastIngestMs;
    this.#digest.add(hashLastIngest(rows));
  }
}

/** Segments are shared with other tenants, and rollups are copies. */
function hasOwnProfiles({ kind }: ListedBlock): boolean {
  return kind.type !== "segment" && kind.type !== "rollup";
}

function hashLastIngest({ nameHash, lastIngestMs }: TenantRows): HashWords {
  return hash.begin(ELEMENT.lastIngest).words(nameHash).integer(lastIngestMs).end();
}
