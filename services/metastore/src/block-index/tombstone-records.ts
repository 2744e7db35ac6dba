import type { BlockPlace } from "./block-place.ts";
import { IdTable } from "./id-table.ts";

/**
 * Describes a block that has left the index. The block's object is either awaiting removal from the
 * bucket or has already been removed.
 */
export interface Tombstone extends BlockPlace {
  /**
   * The log time at which a worker reported that it had removed the object, or undefined if no
   * worker has done so yet.
   */
  readonly removedMs: number | undefined;
  /** The log time at which the block left the index. */
  readonly sinceMs: number;
  /** Whether the object has been assigned to a removal job. */
  readonly isTaken: boolean;
  /**
   * Whether the block is an orphan, meaning that it was never registered. An orphan's profiles are
   * not stored anywhere else, whereas a compacted block's profiles live on in the compaction
   * output.
   */
  readonly isOrphan: boolean;
  /**
   * Whether the block's profiles are meant to go: they have expired, or were deleted or given up.
   * Any other object may turn out to be the last copy, if the bucket is replaced with an older one.
   */
  readonly isUnwanted: boolean;
}

/**
 * The tombstones of blocks that left the index together, usually the sources of one job. A record
 * is replaced rather than changed, so a snapshot need not copy it.
 */
export interface TombstoneRecord extends Pick<
  Tombstone,
  "tenant" | "shard" | "level" | "sinceMs" | "isOrphan" | "isUnwanted"
> {
  /** The IDs of the blocks, one after another. */
  readonly ids: string;
  readonly sizes: readonly number[];
  /** One {@link MARK} for each block. */
  readonly marks: string;
  /** The number and the total size of the objects that are still stored. */
  readonly storedCount: number;
  readonly storedBytes: number;
}

const MARK = { waiting: "w", taken: "t", gone: "-" } as const;
const ID_LENGTH = 26;
/** Appending copies a record, so records must not grow without bounds. */
const MAX_BLOCKS = 512;

/**
 * Holds the tombstones whose objects still exist, in the order in which the blocks left the index.
 * How they are grouped into records is not part of the replicated state.
 */
export class TombstoneRecords {
  readonly #records = new Map<number, TombstoneRecord>();
  /** Maps an ID to `record number * MAX_BLOCKS + position in the record`. */
  readonly #slots = new IdTable();
  #lastNumber = 0;
  #count = 0;

  /** The number of tombstones. */
  get count(): number {
    return this.#count;
  }

  /** Returns the records, oldest first. */
  all(): IterableIterator<TombstoneRecord> {
    return this.#records.values();
  }

  get(id: string): Tombstone | undefined {
    const found = this.#find(id);
    return found && tombstoneAt(found.record, found.position);
  }

  /** Appends the tombstone of a block that has none. */
  add(tombstone: Tombstone): void {
    const last = this.#records.get(this.#lastNumber);
    const record = last && belongsTo(last, tombstone) ? last : this.#begin(tombstone);
    this.#slots.add(tombstone.id, this.#lastNumber * MAX_BLOCKS + record.sizes.length);
    // Unlike `+`, `join` gives one flat string instead of a tree that keeps its parts.
    this.#records.set(this.#lastNumber, {
      ...record,
      ids: [record.ids, tombstone.id].join(""),
      sizes: record.sizes.concat(tombstone.sizeBytes),
      marks: [record.marks, tombstone.isTaken ? MARK.taken : MARK.waiting].join(""),
      storedCount: record.storedCount + 1,
      storedBytes: record.storedBytes + tombstone.sizeBytes,
    });
    this.#count++;
  }

  setTaken(id: string, isTaken: boolean): void {
    const found = this.#find(id);
    if (!found) return;
    const { number, record, position } = found;
    this.#records.set(number, {
      ...record,
      marks: marked(record, position, isTaken ? MARK.taken : MARK.waiting),
    });
  }

  delete(id: string): void {
    const found = this.#find(id);
    if (!found) return;
    const { number, record, position } = found;
    this.#slots.delete(id);
    this.#count--;
    const storedCount = record.storedCount - 1;
    const storedBytes = record.storedBytes - record.sizes[position]!;
    if (storedCount === 0) this.#records.delete(number);
    else
      this.#records.set(number, {
        ...record,
        marks: marked(record, position, MARK.gone),
        storedCount,
        storedBytes,
      });
  }

  /** Yields the IDs that no job has taken, of blocks that left the index by `untilMs`. */
  *waitingUntil(untilMs: number): Generator<string, undefined> {
    for (const record of this.#records.values()) {
      if (record.sinceMs > untilMs) return;
      const { marks } = record;
      for (let at = marks.indexOf(MARK.waiting); at >= 0; at = marks.indexOf(MARK.waiting, at + 1))
        yield idAt(record, at);
    }
  }

  #begin({ tenant, shard, level, sinceMs, isOrphan, isUnwanted }: Tombstone): TombstoneRecord {
    this.#lastNumber++;
    return {
      tenant,
      shard,
      level,
      sinceMs,
      isOrphan,
      isUnwanted,
      ids: "",
      sizes: [],
      marks: "",
      storedCount: 0,
      storedBytes: 0,
    };
  }

  #find(id: string): { number: number; record: TombstoneRecord; position: number } | undefined {
    const slot = this.#slots.get(id);
    if (slot === undefined) return undefined;
    const number = Math.floor(slot / MAX_BLOCKS);
    const position = slot % MAX_BLOCKS;
    const record = this.#records.get(number)!;
    return idAt(record, position) === id ? { number, record, position } : undefined;
  }
}

/** Yields the tombstones in the given records. */
export function* tombstonesIn(records: Iterable<TombstoneRecord>): Generator<Tombstone> {
  for (const record of records) {
    for (let position = 0; position < record.marks.length; position++)
      if (record.marks[position] !== MARK.gone) yield tombstoneAt(record, position);
  }
}

function belongsTo(
  record: TombstoneRecord,
  { tenant, shard, level, sinceMs, isOrphan, isUnwanted }: Tombstone,
): boolean {
  const isSamePlace = record.tenant === tenant && record.shard === shard && record.level === level;
  return (
    isSamePlace &&
    record.sinceMs === sinceMs &&
    record.isOrphan === isOrphan &&
    record.isUnwanted === isUnwanted &&
    record.sizes.length < MAX_BLOCKS
  );
}

function tombstoneAt(record: TombstoneRecord, position: number): Tombstone {
  const { tenant, shard, level, sinceMs, isOrphan, isUnwanted } = record;
  const id = idAt(record, position);
  const sizeBytes = record.sizes[position]!;
  const isTaken = record.marks[position] === MARK.taken;
  return {
    id,
    tenant,
    shard,
    level,
    sizeBytes,
    sinceMs,
    removedMs: undefined,
    isTaken,
    isOrphan,
    isUnwanted,
  };
}

function idAt({ ids }: TombstoneRecord, position: number): string {
  return ids.slice(position * ID_LENGTH, (position + 1) * ID_LENGTH);
}

function marked({ marks }: TombstoneRecord, position: number, mark: string): string {
  return marks.slice(0, position) + mark + marks.slice(position + 1);
}
