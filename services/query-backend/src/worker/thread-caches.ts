import { SectionCache } from "../leaf/fetch/section-cache.ts";
import { SharedTables } from "../leaf/stacks/shared-tables.ts";
import { BlockReceiver } from "./block-exchange.ts";
import type { CacheBudget } from "./cache-budget.ts";

/** The part of a thread's limit that the shared tables may take. */
const TABLES_SHARE = 1 / 2;
/** The part of a thread's limit that block metadata may take. The main thread enforces it. */
export const METADATA_SHARE = 1 / 4;
/** The part of a thread's limit that stays in a shortage. It holds the small parts of new data. */
const KEPT_SHARE = 1 / 4;

/** Everything that a query thread keeps between queries. Sections take the room that is left. */
export class ThreadCaches {
  readonly sections: SectionCache;
  readonly tables: SharedTables;
  readonly blocks = new BlockReceiver();
  readonly #budget: CacheBudget;
  readonly #slot: number;

  constructor(budget: CacheBudget, slot: number, tables = new SharedTables()) {
    this.tables = tables;
    this.#budget = budget;
    this.#slot = slot;
    this.sections = new SectionCache(budget.shared.totalBytes, () => this.#fitSections());
  }

  /**
   * Shrinks the caches to the thread's current limit. Call it when a leaf has ended, because
   * dropping a table frees nothing while the leaf uses it.
   */
  fit(): void {
    this.tables.shrinkTo(this.#budget.limitOf(this.#slot) * TABLES_SHARE);
    this.#fitSections();
  }

  /** Drops what has not been used for long. See `SectionCache.sweep`. */
  sweep(): void {
    this.sections.sweep();
    // The tables are only useful together with the cached parts that refer to them.
    if (this.sections.sizeBytes === 0) this.tables.shrinkTo(0);
    this.fit();
  }

  /**
   * Gives up half of the caches, because the process is short of memory. Small caches stay, since
   * reading their contents again for every query would take more memory, and much more time.
   *
   * @returns whether it has tried to free anything.
   */
  shed(): boolean {
    const keptBytes = this.#budget.limitOf(this.#slot) * KEPT_SHARE;
    if (this.tables.sizeBytes + this.sections.sizeBytes <= keptBytes) return false;
    this.tables.shrinkTo(this.tables.sizeBytes / 2);
    this.sections.shrinkTo(this.sections.sizeBytes / 2);
    this.fit();
    return true;
  }

  #fitSections(): void {
    const otherBytes = this.tables.sizeBytes + this.blocks.sizeBytes;
    this.sections.shrinkTo(this.#budget.limitOf(this.#slot) - otherBytes);
    this.#budget.publish(this.#slot, otherBytes + this.sections.sizeBytes);
  }
}
