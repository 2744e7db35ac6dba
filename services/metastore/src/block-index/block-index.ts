import { atOnce, isUlid, type Stepwise, ulidTimeMs } from "@hearth/runtime";
import type { BlockMeta } from "@hearth/block";
import type { BlockRef, BlockSummary } from "./block-ref.ts";
import { countsOf, type NewBlock } from "./block-record.ts";
import { Partition, type SearchRange } from "./partition.ts";
import { SharedNames } from "./shared-names.ts";

/**
 * The time span of a partition. Blocks are grouped into six-hour partitions by their creation time.
 */
export const PARTITION_MS = 6 * 60 * 60 * 1000;

export interface TenantStats {
  readonly blockCount: number;
  readonly sizeBytes: number;
  /** Time range of the data in Unix milliseconds, both ends inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly lastIngestMs: number;
}

/**
 * A partition is rebuilt at once, without waiting for {@link BlockIndex.vacuum}, if the number of
 * removed rows exceeds both this threshold and the number of live rows.
 */
const VACUUM_ROWS = 1_024;

/**
 * Only this many recently used (active) partitions keep lookup tables for names. A period of 24
 * hours overlaps five partitions.
 */
const ACTIVE_PARTITIONS = 8;

const ALL_TIME: SearchRange = { startMs: -Infinity, endMs: Infinity };

/**
 * The index of all registered blocks. Blocks are grouped into partitions by creation time, and
 * within a partition by tenant and shard.
 *
 * Each partition also tracks the time range of the data it contains. This lets queries find
 * profiles that were pushed long after they were recorded.
 */
export class BlockIndex {
  readonly names = new SharedNames();
  /**
   * The partitions, keyed by partition number. A block's partition number is its creation time
   * divided by {@link PARTITION_MS}.
   */
  readonly #partitions = new Map<number, Partition>();
  #sortedNumbers: number[] = [];
  /** The numbers of the partitions that were activated last, with the latest at the end. */
  readonly #active = new Set<number>();

  /**
   * Adds a block that has already been validated.
   *
   * @param stampMs - the time of the registration, which updates its tenants' `lastIngestMs`.
   * @returns false if a block with the same ID is already registered, in which case the existing
   *   block is kept.
   */
  add(block: NewBlock, stampMs: number): boolean {
    return this.activate(partitionNumber(block.id)).add(block, stampMs);
  }

  /** Removes a block from the index. Returns false if it was not registered. */
  remove(id: string): boolean {
    if (!isUlid(id)) return false;
    const number = partitionNumber(id);
    const partition = this.#partitions.get(number);
    if (!partition?.remove(id)) return false;
    this.#tidy(number, partition);
    return true;
  }

  blockRef(id: string): BlockRef | undefined {
    const found = this.locate(id);
    return found?.partition.blockRef(found.row);
  }

  summary(id: string): BlockSummary | undefined {
    const found = this.locate(id);
    if (!found) return undefined;
    const { partition, row } = found;
    const datasets: BlockSummary["datasets"][number][] = [];
    partition.forEachDataset(row, (descriptor, numbers) => {
      const { tenant, service } = partition.vocabulary.descriptor(descriptor);
      datasets.push({ tenant, service, ...countsOf(numbers) });
    });
    const times = { minTimeMs: partition.minTimeOf(row), maxTimeMs: partition.maxTimeOf(row) };
    return { ...partition.blockRef(row), ...times, datasets };
  }

  /**
   * Decodes a block with its datasets in `range`. The state machine must not depend on the result,
   * because Hearth versions differ in the sections that they can decode.
   */
  get(id: string, range = ALL_TIME): BlockMeta | undefined {
    const found = this.locate(id);
    return found?.partition.block(found.row, range, (descriptor) =>
      found.partition.vocabulary.descriptor(descriptor),
    );
  }

  /**
   * Returns the partition and row that hold a block's metadata, or undefined if the block is not
   * registered. Removing any block may invalidate the row number.
   */
  locate(id: string): { readonly partition: Partition; readonly row: number } | undefined {
    if (!isUlid(id)) return undefined;
    const partition = this.#partitions.get(partitionNumber(id));
    const row = partition?.rowOf(id);
    return partition && row !== undefined ? { partition, row } : undefined;
  }

  /**
   * Yields the {@link BlockRef} of every block, ordered by partition and then by registration
   * order.
   */
  *blockRefs(): Generator<BlockRef> {
    for (const [, partition] of this.partitions()) {
      for (const row of partition.rows()) yield partition.blockRef(row);
    }
  }

  /**
   * Returns the blocks whose IDs date from `sinceMs` or later and that pass `isWanted`. A block
   * that enters or leaves the index between two steps may or may not be among them.
   */
  *findRefs(sinceMs: number, isWanted: (block: BlockRef) => boolean): Stepwise<BlockRef[]> {
    const found: BlockRef[] = [];
    for (const number of this.#sortedNumbers) {
      const partition = this.#partitions.get(number);
      if (!partition || (number + 1) * PARTITION_MS <= sinceMs) continue;
      for (const row of partition.rows()) {
        const block = partition.blockRef(row);
        if (isWanted(block) && ulidTimeMs(block.id) >= sinceMs) found.push(block);
        yield;
      }
    }
    return found;
  }

  /**
   * Returns up to `maxCount` blocks that follow `afterId`, in ID order. The result never spans more
   * than one partition.
   *
   * @param afterId - the ID to continue after, or an empty string to start at the first block.
   */
  refsAfter(afterId: string, maxCount: number): BlockRef[] {
    for (const [number, partition] of this.partitions()) {
      if (afterId !== "" && number < partitionNumber(afterId)) continue;
      const later = Array.from(partition.rows(), (row) => partition.blockRef(row)).filter(
        ({ id }) => id > afterId,
      );
      if (later.length > 0) return later.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, maxCount);
    }
    return [];
  }

  has(id: string): boolean {
    return isUlid(id) && this.#partitions.get(partitionNumber(id))?.rowOf(id) !== undefined;
  }

  /** Returns all partitions in order of creation time. */
  partitions(): [number: number, Partition][] {
    return this.#sortedNumbers.flatMap((number) => {
      const partition = this.#partitions.get(number);
      return partition ? [[number, partition]] : [];
    });
  }

  /** Returns the partitions that have data in `range`, in order of creation time. */
  partitionsOverlapping(range: SearchRange): Partition[] {
    return this.partitions().flatMap(([, partition]) => (partition.overlaps(range) ? [partition] : []));
  }

  /** Returns the tenants that have blocks, sorted. */
  tenants(): string[] {
    const tenants = new Set<string>();
    for (const partition of this.#partitions.values()) {
      for (const [tenant, { blockCount }] of partition.tenants) if (blockCount > 0) tenants.add(tenant);
    }
    return [...tenants].toSorted();
  }

  /**
   * Returns a tenant's statistics across all partitions, or undefined if the tenant has no data.
   */
  tenantStats(tenant: string): TenantStats | undefined {
    let sum: TenantStats | undefined;
    for (const partition of this.#partitions.values()) {
      const rows = partition.tenants.get(tenant);
      const times = partition.tenantTimes(tenant);
      if (!rows || !times) continue;
      const { blockCount, sizeBytes, lastIngestMs } = rows;
      const stats = { blockCount, sizeBytes, lastIngestMs, ...times };
      sum = sum ? addStats(sum, stats) : stats;
    }
    return sum;
  }

  get blockCount(): number {
    let count = 0;
    for (const partition of this.#partitions.values()) count += partition.blockCount;
    return count;
  }

  /** The memory of all partitions and their names, on the heap and in buffers. */
  get sizeBytes(): number {
    let sum = this.names.sizeBytes;
    for (const partition of this.#partitions.values()) sum += partition.sizeBytes;
    return sum;
  }

  /** Returns a partition for adding rows or counting its names. A missing one is created. */
  activate(number: number): Partition {
    this.#active.delete(number);
    this.#active.add(number);
    if (this.#active.size > ACTIVE_PARTITIONS) {
      const [oldest = number] = this.#active;
      this.#active.delete(oldest);
      this.#partitions.get(oldest)?.vocabulary.dropLookups();
    }
    const known = this.#partitions.get(number);
    if (known) return known;
    const partition = new Partition(this.names);
    this.#sortedNumbers = [...this.#sortedNumbers, number].toSorted(ascending);
    this.#partitions.set(number, partition);
    return partition;
  }

  /**
   * Frees the records of removed blocks, and the names that only they used. This does not change
   * the replicated state, so each node does it in its own time, and may apply commands between
   * steps.
   */
  *vacuum(): Stepwise<void> {
    for (const number of this.#sortedNumbers) {
      const partition = this.#partitions.get(number);
      if (partition && partition.rowCount > partition.blockCount) yield* this.#rebuild(number, partition);
    }
  }

  /**
   * Replaces a partition with a copy of its blocks. Gives up if the partition changes meanwhile.
   */
  *#rebuild(number: number, partition: Partition): Stepwise<void> {
    const { rowCount, blockCount } = partition;
    const fresh = new Partition(this.names);
    for (const _ of partition.copyTo(fresh)) {
      yield;
      const isChanged = partition.rowCount !== rowCount || partition.blockCount !== blockCount;
      if (isChanged || this.#partitions.get(number) !== partition) {
        fresh.vocabulary.release();
        return;
      }
    }
    fresh.vocabulary.dropLookups();
    partition.vocabulary.release();
    this.#partitions.set(number, fresh);
  }

  #tidy(number: number, partition: Partition): void {
    const removedCount = partition.rowCount - partition.blockCount;
    if (partition.blockCount === 0) {
      partition.vocabulary.release();
      this.#partitions.delete(number);
      this.#sortedNumbers = this.#sortedNumbers.filter((other) => other !== number);
    } else if (removedCount > VACUUM_ROWS && removedCount > partition.blockCount) {
      atOnce(this.#rebuild(number, partition));
    }
  }
}

function partitionNumber(id: string): number {
  return Math.floor(ulidTimeMs(id) / PARTITION_MS);
}

function addStats(a: TenantStats, b: TenantStats): TenantStats {
  return {
    blockCount: a.blockCount + b.blockCount,
    sizeBytes: a.sizeBytes + b.sizeBytes,
    minTimeMs: Math.min(a.minTimeMs, b.minTimeMs),
    maxTimeMs: Math.max(a.maxTimeMs, b.maxTimeMs),
    lastIngestMs: Math.max(a.lastIngestMs, b.lastIngestMs),
  };
}

function ascending(a: number, b: number): number {
  return a - b;
}
