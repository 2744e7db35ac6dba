import type { TimeSpan } from "@hearth/block";
import type { BlockRef } from "../block-index/block-ref.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

/** Snapshots store the position of a problem in this list. */
export const LEFT_OUT_PROBLEMS = ["faulty", "overlapping", "barred"] as const;

/**
 * An object that an index rebuild could neither register nor do without. Its metadata cannot be
 * used (`faulty`), or it duplicates some profiles of a registered block (`overlapping`), or may do
 * so, since that block cannot be read (`barred`).
 */
export interface LeftOutBlock extends BlockRef {
  readonly problem: (typeof LEFT_OUT_PROBLEMS)[number];
  readonly reason: string;
  /** Its profiles may be from any time between these two, both inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** The wall-clock time at which it was first left out. */
  readonly sinceMs: number;
}

/**
 * Remembers the blocks that rebuilds have left out, so that queries can warn about them. An entry
 * stays until its block is registered or discarded, or a rebuild finds that its object is gone.
 */
export class LeftOutBlocks {
  readonly #blocks = new Map<string, LeftOutBlock>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  get count(): number {
    return this.#blocks.size;
  }

  get digest(): HashWords {
    return this.#digest;
  }

  get(id: string): LeftOutBlock | undefined {
    return this.#blocks.get(id);
  }

  /** Returns the blocks in the order in which they were last left out. */
  all(): LeftOutBlock[] {
    return [...this.#blocks.values()];
  }

  /** Returns up to `maxCount` blocks that may have profiles for a query. */
  concerning(query: TimeSpan & { readonly tenants: readonly string[] }, maxCount: number): LeftOutBlock[] {
    const isConcerned = ({ tenant, minTimeMs, maxTimeMs }: LeftOutBlock): boolean =>
      (tenant === "" || query.tenants.includes(tenant)) &&
      minTimeMs < query.endMs &&
      maxTimeMs >= query.startMs;
    return this.all().filter(isConcerned).slice(0, maxCount);
  }

  set(block: LeftOutBlock): void {
    this.delete(block.id);
    this.#blocks.set(block.id, block);
    this.#digest.add(hashLeftOut(this.#hash, block));
  }

  delete(id: string): void {
    const block = this.#blocks.get(id);
    if (!block) return;
    this.#blocks.delete(id);
    this.#digest.subtract(hashLeftOut(this.#hash, block));
  }
}

export function hashLeftOut(hash: ElementHash, block: LeftOutBlock): HashWords {
  const { id, tenant, problem, reason, shard, kind, sizeBytes, minTimeMs, maxTimeMs, sinceMs } = block;
  hash.begin(ELEMENT.leftOutBlock).text(id).text(tenant).text(problem).text(reason);
  for (const number of [shard, kind.storedLevel, sizeBytes, minTimeMs, maxTimeMs, sinceMs])
    hash.integer(number);
  return hash.end();
}
