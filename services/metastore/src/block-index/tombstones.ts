import { ulidTimeMs } from "@hearth/runtime";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { placeOf, type BlockPlace } from "./block-place.ts";

/** A block that has left the index, and whose object is to be removed or was removed. */
export interface Tombstone extends BlockPlace {
  /**
   * When a worker reported that it removed the object; undefined until then. All times are log
   * times.
   */
  readonly removedMs: number | undefined;
  /** When the block left the index. */
  readonly sinceMs: number;
  /** Whether the object is in a removal job. */
  readonly isTaken: boolean;
  /** Whether the block was never registered, so that its profiles are stored nowhere else. */
  readonly isOrphan: boolean;
}

/**
 * Blocks that have left the index. They are remembered even after their objects are removed, so
 * that a late registration cannot bring them back.
 */
export class Tombstones {
  /** Tombstones whose objects still exist, in the order in which the blocks left the index. */
  readonly #present = new Map<string, Tombstone>();
  /** Tombstones whose objects were removed, in the order of the reports. */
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
   * Yields the tombstones whose objects still exist, then the others, oldest first in each group.
   */
  *all(): Generator<Tombstone> {
    yield* this.#present.values();
    yield* this.#removed.values();
  }

  add(block: BlockPlace, sinceMs: number, { isOrphan } = { isOrphan: false }): void {
    this.restore({ ...placeOf(block), sinceMs, removedMs: undefined, isTaken: false, isOrphan });
  }

  /** Adds a tombstone from a snapshot. Call it in the order of {@link all}. */
  restore(tombstone: Tombstone): void {
    const map = tombstone.removedMs === undefined ? this.#present : this.#removed;
    map.set(tombstone.id, tombstone);
    this.#digest.add(hashTombstone(this.#hash, tombstone));
  }

  /**
   * Takes up to `count` tombstones for a removal job, oldest first. Considers only blocks that left
   * the index by `beforeMs`.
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

  /** Whether {@link take} would return anything. */
  hasDue(beforeMs: number): boolean {
    for (const { sinceMs, isTaken } of this.#present.values()) {
      if (sinceMs > beforeMs) return false;
      if (!isTaken) return true;
    }
    return false;
  }

  /**
   * Whether an object with data of the tenant still exists. Considers only blocks that left the
   * index by `untilMs`.
   */
  hasPresentOf(tenant: string, untilMs: number): boolean {
    return !this.#presentOf(tenant, untilMs).next().done;
  }

  /** Counts the objects described at {@link hasPresentOf}. */
  countPresentOf(tenant: string, untilMs: number): number {
    return [...this.#presentOf(tenant, untilMs)].length;
  }

  *#presentOf(tenant: string, untilMs: number): Generator<Tombstone> {
    for (const tombstone of this.#present.values()) {
      if (tombstone.sinceMs > untilMs) return;
      if (tombstone.tenant === tenant || tombstone.level === 0) yield tombstone;
    }
  }

  /** Makes a tombstone available again after its removal job failed. */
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
   * Forgets tombstones whose objects were removed by `beforeMs`. A tombstone is kept if the time in
   * its id is later: the block would still look new, and could be registered again without a check
   * that its object exists.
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
