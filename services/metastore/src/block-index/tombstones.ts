import { crc32 } from "node:zlib";
import { ulidTimeMs } from "@hearth/runtime";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import type { BlockRef } from "./block-ref.ts";
import {
  type Tombstone,
  type TombstoneCause,
  type TombstoneRecord,
  TombstoneRecords,
  tombstonesIn,
} from "./tombstone-records.ts";
import type { Now } from "./now.ts";
import type { BlockKind } from "@hearth/block";

/**
 * How long a tombstone that is not forgotten at once is kept after its object is removed. If the
 * time in the block's ID is later than the removal, the period starts then instead.
 */
const REMEMBERED_MS = 2 * 60 * 60 * 1_000;

/** The tombstones as they are saved in a snapshot. */
export interface TombstonesCapture {
  readonly count: number;
  readonly watermarks: readonly Watermark[];
  /** Yields the tombstones in the order of {@link Tombstones.all}. */
  all(): Iterable<Tombstone>;
}

/**
 * Tracks the blocks that have left the index, so that their objects are removed, and a late
 * registration cannot bring them back. Once an object is removed, a watermark (the latest creation
 * time among the removed blocks of its shard and kind) takes the place of its tombstone. See
 * docs/internals/compaction.md.
 */
export class Tombstones {
  readonly watermarks = new Watermarks();
  /** The tombstones whose objects are still present in the bucket. */
  readonly #present = new TombstoneRecords();
  /**
   * The few tombstones that are remembered although their objects have been removed, in the order
   * in which workers reported the removals.
   */
  readonly #removed = new Map<string, Tombstone>();
  /**
   * Tombstones of segments (new blocks, shared by tenants) that are still registered for some of
   * their tenants. {@link get} omits them.
   */
  readonly #partial = new Map<string, Tombstone>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  get digest(): HashWords {
    const sum = new DigestSum();
    sum.add(this.#digest);
    sum.add(this.watermarks.digest);
    return sum;
  }

  get count(): number {
    return this.#present.count + this.#removed.size;
  }

  get presentCount(): number {
    return this.#present.count;
  }

  has(id: string): boolean {
    return this.get(id) !== undefined;
  }

  get(id: string): Tombstone | undefined {
    return this.#present.get(id) ?? this.#removed.get(id);
  }

  getPartial(id: string): Tombstone | undefined {
    return this.#partial.get(id);
  }

  /**
   * Yields all tombstones. Those whose objects still exist come first, followed by those whose
   * objects have been removed, and the partial ones. Each group is ordered oldest first.
   */
  all(): Iterable<Tombstone> {
    return this.capture().all();
  }

  /** Returns the records of the objects that still exist, oldest first. */
  presentRecords(): IterableIterator<TombstoneRecord> {
    return this.#present.all();
  }

  removed(): IterableIterator<Tombstone> {
    return this.#removed.values();
  }

  partial(): IterableIterator<Tombstone> {
    return this.#partial.values();
  }

  capture(): TombstonesCapture {
    const records = [...this.#present.all()];
    const others = [...this.#removed.values(), ...this.#partial.values()];
    return {
      count: this.count,
      watermarks: [...this.watermarks.all()],
      *all() {
        yield* tombstonesIn(records);
        yield* others;
      },
    };
  }

  add(
    { id, tenant, shard, kind, sizeBytes }: BlockRef,
    sinceMs: number,
    cause: TombstoneCause,
    replacements: readonly string[] = [],
  ): void {
    this.restore({
      id,
      tenant,
      shard,
      kind,
      sizeBytes,
      sinceMs,
      removedMs: undefined,
      isAssigned: false,
      cause,
      replacements,
    });
  }

  /**
   * Restores a tombstone from a snapshot. Tombstones must be restored in the order in which {@link
   * all} yields them.
   */
  restore(tombstone: Tombstone): void {
    if (tombstone.cause === "partial") this.#partial.set(tombstone.id, tombstone);
    else if (tombstone.removedMs === undefined) this.#present.add(tombstone);
    else this.#removed.set(tombstone.id, tombstone);
    this.#digest.add(hashTombstone(this.#hash, tombstone));
  }

  /** Returns whether the block has a tombstone, and its object is yet to be removed. */
  isPresent(id: string): boolean {
    return this.#present.get(id) !== undefined;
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
    return [...this.#presentOf(tenant, untilMs)].reduce((sum, { storedCount }) => sum + storedCount, 0);
  }

  *#presentOf(tenant: string, untilMs: number): Generator<TombstoneRecord> {
    for (const record of this.#present.all()) {
      if (record.sinceMs > untilMs) return;
      if (record.tenant === tenant || record.kind.type === "segment") yield record;
    }
  }

  /**
   * Notes that a block's object has been removed, and forgets its tombstone. There are two
   * exceptions. A late registration of an orphan (an object removed for being unregistered) must be
   * told that its data is lost. And an ID from the future would raise the watermark so high that
   * all new blocks had to be looked up in the bucket.
   */
  noteRemoved(id: string, now: Now): void {
    const tombstone = this.#present.get(id);
    if (!tombstone) return;
    this.delete(id);
    const isKept = tombstone.cause === "orphan" || ulidTimeMs(id) > now.wallMs;
    if (isKept) this.restore({ ...tombstone, removedMs: now.logMs, isAssigned: false });
    else this.watermarks.raise(tombstone);
  }

  /** Forgets the tombstones that {@link noteRemoved} has kept for {@link REMEMBERED_MS}. */
  forgetRemoved(now: Now): void {
    for (const tombstone of this.#removed.values()) {
      if (tombstone.removedMs! > now.logMs - REMEMBERED_MS) break;
      if (ulidTimeMs(tombstone.id) > now.wallMs - REMEMBERED_MS) continue;
      this.delete(tombstone.id);
      this.watermarks.raise(tombstone);
    }
  }

  /** Forgets a tombstone without raising a watermark. */
  delete(id: string): void {
    const tombstone = this.get(id) ?? this.#partial.get(id);
    if (tombstone) this.#digest.subtract(hashTombstone(this.#hash, tombstone));
    this.#present.delete(id);
    this.#removed.delete(id);
    this.#partial.delete(id);
  }

  setAssigned(id: string, isAssigned: boolean): void {
    const tombstone = this.#present.get(id);
    if (!tombstone) return;
    this.#digest.subtract(hashTombstone(this.#hash, tombstone));
    this.#present.setAssigned(id, isAssigned);
    this.#digest.add(hashTombstone(this.#hash, { ...tombstone, isAssigned }));
  }
}

/** Hashes a tombstone for the state digest. */
export function hashTombstone(hash: ElementHash, tombstone: Tombstone): HashWords {
  const { id, tenant, shard, kind, sizeBytes, sinceMs, removedMs, isAssigned, cause, replacements } =
    tombstone;
  hash
    .begin(ELEMENT.tombstone)
    .text(id)
    .text(tenant)
    .integer(shard)
    .integer(kind.storedLevel)
    .integer(sizeBytes);
  return hash
    .integer(sinceMs)
    .integer(removedMs === undefined ? 0 : removedMs + 1)
    .word(isAssigned ? 1 : 0)
    .text(cause)
    .integer(checksumOf(replacements))
    .end();
}

/**
 * Caches {@link checksumOf}, since all blocks that one compaction job merged share one list of
 * replacements, which can have 1,000 entries.
 */
const checksums = new WeakMap<readonly string[], number>();

/** Stands in for all forgotten tombstones of one shard and kind. */
export interface Watermark {
  readonly shard: number;
  readonly kind: BlockKind;
  /** The latest time in the ID of any of these tombstones. */
  readonly timeMs: number;
  /** {@link Watermarks.forgottenCount} right after the last of them was forgotten. */
  readonly forgottenCount: number;
}

type Block = Pick<BlockRef, "id" | "shard" | "kind">;

/**
 * Keeps removed blocks from coming back after their tombstones were forgotten.
 *
 * A block whose ID is newer than its watermark was never forgotten. A block at or below it may have
 * been, in which case its object is gone, so the leader registers it only after finding its object.
 * That lookup is valid only until the next tombstone of the shard and kind is forgotten, because
 * it could be the block's own. The Raft command that registers the block therefore states how many
 * had been forgotten before the leader looked. None of this depends on a clock.
 */
class Watermarks {
  readonly #byPlace = new Map<string, Watermark>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  #forgottenCount = 0;

  get digest(): HashWords {
    return this.#digest;
  }

  /** The number of tombstones that were replaced by watermarks so far. */
  get forgottenCount(): number {
    return this.#forgottenCount;
  }

  /** Returns the watermarks in the order in which they were created. */
  all(): IterableIterator<Watermark> {
    return this.#byPlace.values();
  }

  /** Returns whether the block may be among the tombstones forgotten after the first `count`. */
  covers(block: Block, count = 0): boolean {
    const watermark = this.#byPlace.get(keyOf(block));
    return (
      watermark !== undefined && watermark.forgottenCount > count && ulidTimeMs(block.id) <= watermark.timeMs
    );
  }

  /** Notes that the block's tombstone is forgotten. */
  raise(block: Block): void {
    const timeMs = Math.max(this.#byPlace.get(keyOf(block))?.timeMs ?? 0, ulidTimeMs(block.id));
    this.set({ shard: block.shard, kind: block.kind, timeMs, forgottenCount: this.#forgottenCount + 1 });
  }

  /** Corrects times from a clock that was ahead, which would cost a lookup for each new block. */
  lower(toMs: number): void {
    for (const watermark of this.all()) if (watermark.timeMs > toMs) this.set({ ...watermark, timeMs: toMs });
  }

  /** Adds or replaces a watermark. */
  set(watermark: Watermark): void {
    const key = keyOf(watermark);
    const before = this.#byPlace.get(key);
    if (before) this.#digest.subtract(hashWatermark(this.#hash, before));
    this.#byPlace.set(key, watermark);
    this.#digest.add(hashWatermark(this.#hash, watermark));
    this.#forgottenCount = Math.max(this.#forgottenCount, watermark.forgottenCount);
  }
}

/** Hashes a watermark for the state digest. */
export function hashWatermark(
  hash: ElementHash,
  { shard, kind, timeMs, forgottenCount }: Watermark,
): HashWords {
  return hash
    .begin(ELEMENT.watermark)
    .integer(shard)
    .integer(kind.storedLevel)
    .integer(timeMs)
    .integer(forgottenCount)
    .end();
}

function checksumOf(ids: readonly string[]): number {
  if (!checksums.has(ids)) checksums.set(ids, crc32(ids.join()));
  return checksums.get(ids)!;
}

function keyOf({ shard, kind }: Pick<BlockRef, "shard" | "kind">): string {
  return `${kind.storedLevel}/${shard}`;
}
