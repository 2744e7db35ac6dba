import { ulidTimeMs } from "@hearth/runtime";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { placeOf, type BlockPlace } from "./block-place.ts";

/**
 * The record of a block that has left the index. The block's object is either awaiting removal from
 * the bucket or has already been removed.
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
}

/**
 * Tracks the blocks that have left the index. A tombstone is kept for a while even after its object
 * is removed, so that a late registration cannot resurrect the block.
 */
export class Tombstones {
  /** Tombstones whose objects still exist, in the order in which the blocks left the index. */
  readonly #present = new Map<string, Tombstone>();
  /**
   * Tombstones whose objects have been removed, in the order in which workers reported the
   * removals.
   */
  readonly #removed = new Map<string, Tombstone>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  get digest(): HashWords {
    return this.#digest;
  }

  get count(): number {
    return this.#present.size + this.#removed.size;
  }

  get presentCount(): number {
    return this.#present.size;
  }

  has(id: string): boolean {
    return this.#present.has(id) || this.#removed.has(id);
  }

  get(id: string): Tombstone | undefined {
    return this.#present.get(id) ?? this.#removed.get(id);
  }

  /**
   * Yields all tombstones. Those whose objects still exist come first, followed by those whose
   * objects have been removed. Each group is ordered oldest first.
   */
  *all(): Generator<Tombstone> {
    yield* this.#present.values();
    yield* this.#removed.values();
  }

  add(block: BlockPlace, sinceMs: number, { isOrphan } = { isOrphan: false }): void {
    this.restore({ ...placeOf(block), sinceMs, removedMs: undefined, isTaken: false, isOrphan });
  }

  /**
   * Restores a tombstone from a snapshot. Tombstones must be restored in the order in which {@link
   * all} yields them.
   */
  restore(tombstone: Tombstone): void {
    const map = tombstone.removedMs === undefined ? this.#present : this.#removed;
    map.set(tombstone.id, tombstone);
    this.#digest.add(hashTombstone(this.#hash, tombstone));
  }

  /**
   * Reserves up to `count` tombstones for a removal job and returns their IDs, oldest first. Only
   * blocks that left the index at or before `beforeMs` are eligible.
   */
  take(count: number, beforeMs: number): string[] {
    const ids: string[] = [];
    for (const { id, sinceMs, isTaken } of this.#present.values()) {
      if (sinceMs > beforeMs || ids.length >= count) break;
      if (!isTaken) ids.push(id);
    }
    for (const id of ids) this.#setTaken(id, true);
    return ids;
  }

  /** Returns whether {@link take} would find any tombstones that are due for removal. */
  hasDue(beforeMs: number): boolean {
    for (const { sinceMs, isTaken } of this.#present.values()) {
      if (sinceMs > beforeMs) return false;
      if (!isTaken) return true;
    }
    return false;
  }

  /**
   * Returns whether any object that is awaiting removal may contain data for `tenant`. Only blocks
   * that left the index at or before `untilMs` are considered.
   */
  hasPresentOf(tenant: string, untilMs: number): boolean {
    return !this.#presentOf(tenant, untilMs).next().done;
  }

  /**
   * Counts the objects that are awaiting removal and may contain data for `tenant`. As in {@link
   * hasPresentOf}, only blocks that left the index at or before `untilMs` are considered.
   */
  countPresentOf(tenant: string, untilMs: number): number {
    return [...this.#presentOf(tenant, untilMs)].length;
  }

  *#presentOf(tenant: string, untilMs: number): Generator<Tombstone> {
    for (const tombstone of this.#present.values()) {
      if (tombstone.sinceMs > untilMs) return;
      if (tombstone.tenant === tenant || tombstone.level === 0) yield tombstone;
    }
  }

  /** Releases a tombstone after its removal job has failed, so that another job can take it. */
  release(id: string): void {
    this.#setTaken(id, false);
  }

  noteRemoved(id: string, nowMs: number): void {
    const tombstone = this.#present.get(id);
    if (!tombstone) return;
    this.#digest.subtract(hashTombstone(this.#hash, tombstone));
    this.#present.delete(id);
    this.restore({ ...tombstone, removedMs: nowMs, isTaken: false });
  }

  /**
   * Drops the tombstones whose objects were removed at or before `beforeMs`.
   *
   * However, we keep a tombstone if the timestamp in its block ID is later than `beforeMs`. When
   * such a recent block is registered, the metastore assumes that its object exists. Without the
   * tombstone, the removed block could therefore be registered again.
   */
  forgetRemoved(beforeMs: number): void {
    for (const tombstone of this.#removed.values()) {
      if (tombstone.removedMs! > beforeMs) break;
      if (ulidTimeMs(tombstone.id) > beforeMs) continue;
      this.#digest.subtract(hashTombstone(this.#hash, tombstone));
      this.#removed.delete(tombstone.id);
    }
  }

  #setTaken(id: string, isTaken: boolean): void {
    const tombstone = this.#present.get(id);
    if (!tombstone) return;
    this.#digest.subtract(hashTombstone(this.#hash, tombstone));
    const changed = { ...tombstone, isTaken };
    this.#present.set(id, changed);
    this.#digest.add(hashTombstone(this.#hash, changed));
  }
}

/** Hashes a tombstone for the state digest. */
export function hashTombstone(hash: ElementHash, tombstone: Tombstone): HashWords {
  const { id, tenant, shard, level, sizeBytes, sinceMs, removedMs, isTaken, isOrphan } = tombstone;
  hash.begin(ELEMENT.tombstone).text(id).text(tenant).integer(shard).integer(level).integer(sizeBytes);
  return hash
    .integer(sinceMs)
    .integer(removedMs === undefined ? 0 : removedMs + 1)
    .word((isTaken ? 1 : 0) + (isOrphan ? 2 : 0))
    .end();
}
