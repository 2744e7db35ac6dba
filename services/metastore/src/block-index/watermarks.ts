import type { BlockKind } from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import type { BlockRef } from "./block-ref.ts";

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
 * it could be the block's own. A command therefore states how many had been forgotten before the
 * leader looked. None of this depends on a clock.
 */
export class Watermarks {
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

function keyOf({ shard, kind }: Pick<BlockRef, "shard" | "kind">): string {
  return `${kind.storedLevel}/${shard}`;
}
