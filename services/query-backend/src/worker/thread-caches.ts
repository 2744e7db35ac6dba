import { reportCacheSize } from "@hearth/worker-pool";
import { SectionCache } from "../leaf/fetch/section-cache.ts";
import { SharedTables } from "../leaf/stacks/shared-tables.ts";
import { BlockReceiver } from "./block-exchange.ts";
import type { CacheBudget } from "./cache-budget.ts";

/** The share of a thread's limit that the shared tables may take. */
const TABLES_SHARE = 1 / 2;
/** The share of a thread's limit that block metadata may take. The main thread enforces it. */
export const METADATA_SHARE = 1 / 4;

/** Everything that a query thread keeps between queries. Sections take the memory that is left. */
export class ThreadCaches {
  readonly sections: SectionCache;
  readonly tables: SharedTables;
  readonly blocks = new BlockReceiver();
  readonly #budget: CacheBudget;
  readonly #threadIndex: number;

  constructor(budget: CacheBudget, threadIndex: number, tables = new SharedTables()) {
    this.tables = tables;
    this.#budget = budget;
    this.#threadIndex = threadIndex;
    this.sections = new SectionCache(budget.shared.totalBytes, () => this.#fitSections());
  }

  /**
   * Shrinks the caches to the thread's current limit. Call it when a leaf has ended, because
   * dropping a table frees nothing while the leaf uses it.
   */
  fit(): void {
    this.tables.shrinkTo(this.#budget.limitOf(this.#threadIndex) * TABLES_SHARE);
    this.#fitSections();
  }

  /** Drops what has not been used for long. See `SectionCache.sweep`. */
  sweep(): void {
    this.sections.sweep();
    // The tables are only useful together with the cache entries that refer to them.
    if (this.sections.sizeBytes === 0) this.tables.shrinkTo(0);
    this.fit();
  }

  #fitSections(): void {
    const otherBytes = this.tables.sizeBytes + this.blocks.sizeBytes;
    this.sections.shrinkTo(this.#budget.limitOf(this.#threadIndex) - otherBytes);
    this.#budget.publish(this.#threadIndex, otherBytes + this.sections.sizeBytes);
    reportCacheSize(otherBytes + this.sections.sizeBytes);
  }
}
