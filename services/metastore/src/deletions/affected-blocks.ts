import type { BlockRef } from "../block-index/block-ref.ts";
import type { RowScope } from "./deletion-scopes.ts";

/** A registered block that may contain deleted rows. */
export interface AffectedBlock {
  readonly ref: BlockRef;
  /**
   * The deletions that affect this block, as deletion numbers in ascending order. The list is never
   * empty.
   */
  readonly deletions: readonly number[];
  /** The request time of the oldest deletion that affects this block. */
  readonly sinceMs: number;
  /** Whether the block contains only deleted rows. */
  readonly isCovered: boolean;
}

/**
 * Tracks the registered blocks that are affected by active deletions. This set is not saved in
 * snapshots, because it can be recomputed from the index and the deletions.
 */
export class AffectedBlocks {
  readonly #blocks = new Map<string, AffectedBlock>();
  /** Maps each deletion number to the count of blocks that the deletion affects. */
  readonly #counts = new Map<number, number>();
  #coveredCount = 0;

  get count(): number {
    return this.#blocks.size;
  }

  /** Number of blocks that contain only deleted rows, and can be removed without a rewrite. */
  get coveredCount(): number {
    return this.#coveredCount;
  }

  has(id: string): boolean {
    return this.#blocks.has(id);
  }

  get(id: string): AffectedBlock | undefined {
    return this.#blocks.get(id);
  }

  /** Returns all blocks that are affected by a deletion, in no particular order. */
  all(): IterableIterator<AffectedBlock> {
    return this.#blocks.values();
  }

  countOf(deletion: number): number {
    return this.#counts.get(deletion) ?? 0;
  }

  set(ref: BlockRef, { deletions, isCovered }: RowScope): void {
    this.delete(ref.id);
    const numbers = deletions.map(({ number }) => number);
    const sinceMs = Math.min(...deletions.map(({ requestedMs }) => requestedMs));
    this.#blocks.set(ref.id, { ref, deletions: numbers, sinceMs, isCovered });
    for (const number of numbers) this.#counts.set(number, this.countOf(number) + 1);
    if (isCovered) this.#coveredCount++;
  }

  delete(id: string): void {
    const block = this.#blocks.get(id);
    if (!block) return;
    this.#blocks.delete(id);
    for (const number of block.deletions) {
      const left = this.countOf(number) - 1;
      if (left === 0) this.#counts.delete(number);
      else this.#counts.set(number, left);
    }
    if (block.isCovered) this.#coveredCount--;
  }
}
