import { isDeepStrictEqual } from "node:util";
import { compareKinds } from "@hearth/block";
import type { BlockRef } from "./block-ref.ts";

/**
 * Describes a block that has left the index. The block's object is either awaiting removal from the
 * bucket or has already been removed.
 */
export interface Tombstone extends BlockRef {
  /**
   * The log time (see `Now`) at which a worker reported that it had removed the object, or
   * undefined if no worker has done so yet.
   */
  readonly removedMs: number | undefined;
  /** The log time at which the block left the index. */
  readonly sinceMs: number;
  /** Whether the object has been assigned to a removal job. */
  readonly isAssigned: boolean;
  readonly cause: TombstoneCause;
  /**
   * The IDs of the blocks that have its profiles now, such as the outputs of its merge. The object
   * is removed only if they are intact.
   */
  readonly replacements: readonly string[];
}

/** Snapshots store the position of a cause in this list. */
export const TOMBSTONE_CAUSES = ["replaced", "corrupt", "partial", "unwanted", "orphan"] as const;

/**
 * Why an object is to be removed:
 *
 * - `replaced`: its replacements have its profiles. If they turn out to be corrupt, it is
 *   registered again.
 * - `corrupt`: its sources were registered again in its place, and are its replacements. It has
 *   none if an operator discarded it.
 * - `partial`: it is a segment that was registered again for only some of its tenants, and the
 *   replacements have the profiles of the others. This tombstone takes effect when the segment
 *   leaves the index.
 * - `unwanted`: its profiles have expired, or were deleted.
 * - `orphan`: it was never registered, so its profiles may be stored nowhere else.
 */
export type TombstoneCause = (typeof TOMBSTONE_CAUSES)[number];

/**
 * The tombstones of blocks that left the index together, usually the sources of one job. A record
 * is replaced rather than changed, so a snapshot need not copy it.
 */
export interface TombstoneRecord extends Pick<
  Tombstone,
  "tenant" | "shard" | "kind" | "sinceMs" | "cause" | "replacements"
> {
  /** The IDs of the blocks, one after another. */
  readonly ids: string;
  readonly sizes: readonly number[];
  /** One character per block, which gives the progress of its removal. See {@link PROGRESS}. */
  readonly progress: string;
  /** The number and the total size of the objects that are still stored. */
  readonly storedCount: number;
  readonly storedBytes: number;
}

const PROGRESS = { waiting: "w", assigned: "a", gone: "-" } as const;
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
  readonly #locations = new IdTable();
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
    this.#locations.add(tombstone.id, this.#lastNumber * MAX_BLOCKS + record.sizes.length);
    // Unlike `+`, `join` gives one flat string instead of a tree that keeps its parts.
    this.#records.set(this.#lastNumber, {
      ...record,
      ids: [record.ids, tombstone.id].join(""),
      sizes: record.sizes.concat(tombstone.sizeBytes),
      progress: [record.progress, tombstone.isAssigned ? PROGRESS.assigned : PROGRESS.waiting].join(""),
      storedCount: record.storedCount + 1,
      storedBytes: record.storedBytes + tombstone.sizeBytes,
    });
    this.#count++;
  }

  setAssigned(id: string, isAssigned: boolean): void {
    const found = this.#find(id);
    if (!found) return;
    const { number, record, position } = found;
    this.#records.set(number, {
      ...record,
      progress: withProgress(record, position, isAssigned ? PROGRESS.assigned : PROGRESS.waiting),
    });
  }

  delete(id: string): void {
    const found = this.#find(id);
    if (!found) return;
    const { number, record, position } = found;
    this.#locations.delete(id);
    this.#count--;
    const storedCount = record.storedCount - 1;
    const storedBytes = record.storedBytes - record.sizes[position]!;
    if (storedCount === 0) this.#records.delete(number);
    else
      this.#records.set(number, {
        ...record,
        progress: withProgress(record, position, PROGRESS.gone),
        storedCount,
        storedBytes,
      });
  }

  #begin({ tenant, shard, kind, sinceMs, cause, replacements }: Tombstone): TombstoneRecord {
    this.#lastNumber++;
    return {
      tenant,
      shard,
      kind,
      sinceMs,
      cause,
      replacements,
      ids: "",
      sizes: [],
      progress: "",
      storedCount: 0,
      storedBytes: 0,
    };
  }

  #find(id: string): { number: number; record: TombstoneRecord; position: number } | undefined {
    const location = this.#locations.get(id);
    if (location === undefined) return undefined;
    const number = Math.floor(location / MAX_BLOCKS);
    const position = location % MAX_BLOCKS;
    const record = this.#records.get(number)!;
    return idAt(record, position) === id ? { number, record, position } : undefined;
  }
}

/** Yields the tombstones in the given records. */
export function* tombstonesIn(records: Iterable<TombstoneRecord>): Generator<Tombstone> {
  for (const record of records) {
    for (let position = 0; position < record.progress.length; position++)
      if (record.progress[position] !== PROGRESS.gone) yield tombstoneAt(record, position);
  }
}

/** Returns the IDs in a record that are in no removal job. */
export function waitingIn(record: TombstoneRecord): string[] {
  return Array.from(record.progress).flatMap((stage, at) =>
    stage === PROGRESS.waiting ? idAt(record, at) : [],
  );
}

/** Many small maps, so that none of them pauses the thread for long when it grows. */
const MAP_COUNT = 256;

/**
 * Maps millions of block IDs to numbers without storing the IDs, which would take most of the
 * memory. It stores their hashes instead, so the caller must check that the number it gets belongs
 * to the ID that it asked for.
 */
class IdTable {
  readonly #byHash: (Map<number, number> | undefined)[] = [];
  /** The entries whose hash collided with that of an earlier entry. */
  readonly #byId = new Map<string, number>();

  /** Returns the ID's number. For an ID that is not in the table, it may return that of another. */
  get(id: string): number | undefined {
    const hash = hashOf(id);
    return this.#byId.get(id) ?? this.#mapOf(hash).get(hash);
  }

  /** Adds an ID that is not in the table. */
  add(id: string, number: number): void {
    const hash = hashOf(id);
    const map = this.#mapOf(hash);
    if (map.has(hash)) this.#byId.set(id, number);
    else map.set(hash, number);
  }

  /** Removes an ID that is in the table. */
  delete(id: string): void {
    const hash = hashOf(id);
    if (!this.#byId.delete(id)) this.#mapOf(hash).delete(hash);
  }

  #mapOf(hash: number): Map<number, number> {
    return (this.#byHash[(hash >>> 16) % MAP_COUNT] ??= new Map());
  }
}

/** FNV-1a, as a signed 32-bit number, which a `Map` stores without allocating. */
export function hashOf(id: string): number {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x0100_0193);
  return hash;
}

function belongsTo(
  record: TombstoneRecord,
  { tenant, shard, kind, sinceMs, cause, replacements }: Tombstone,
): boolean {
  const isSamePlace =
    record.tenant === tenant && record.shard === shard && compareKinds(record.kind, kind) === 0;
  return (
    isSamePlace &&
    record.sinceMs === sinceMs &&
    record.cause === cause &&
    isDeepStrictEqual(record.replacements, replacements) &&
    record.sizes.length < MAX_BLOCKS
  );
}

function tombstoneAt(record: TombstoneRecord, position: number): Tombstone {
  const { tenant, shard, kind, sinceMs, cause, replacements } = record;
  const id = idAt(record, position);
  const sizeBytes = record.sizes[position]!;
  const isAssigned = record.progress[position] === PROGRESS.assigned;
  return {
    id,
    tenant,
    shard,
    kind,
    sizeBytes,
    sinceMs,
    removedMs: undefined,
    isAssigned,
    cause,
    replacements,
  };
}

function idAt({ ids }: TombstoneRecord, position: number): string {
  return ids.slice(position * ID_LENGTH, (position + 1) * ID_LENGTH);
}

function withProgress({ progress }: TombstoneRecord, position: number, stage: string): string {
  return progress.slice(0, position) + stage + progress.slice(position + 1);
}
