import { noteGarbage, reportCacheSize } from "@hearth/worker-pool";

import { SectionCache } from "../leaf/fetch/section-cache.ts";
import { SharedTables } from "../leaf/stacks/shared-tables.ts";
import { BlockReceiver } from "./block-exchange.ts";

/** The share of a thread's limit that the shared tables may take. */
const TABLES_SHARE = 1 / 2;
/** The share of a thread's limit that block metadata may take. The main thread enforces it. */
export const METADATA_SHARE = 1 / 4;

/**
 * Everything that a query thread keeps between queries: symbol and call tables that datasets share,
 * block metadata, and sections of blocks. The sections get the memory that the others leave.
 */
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
   * Shrinks the caches to the thread's current limit. Call it when a leaf (the backend's part of a
   * query) has ended, because dropping a table frees nothing while the leaf uses it.
   */
  fit(): void {
    this.tables.shrinkTo(this.#budget.limitOf(this.#threadIndex) * TABLES_SHARE);
    this.#fitSections();
  }

  /** Drops what has not been used for long. See `SectionCache.sweep`. */
  sweep(): void {
    const beforeBytes = this.tables.sizeBytes + this.sections.sizeBytes;
    this.sections.sweep();
    // The tables are only useful together with the cache entries that refer to them.
    if (this.sections.sizeBytes === 0) this.tables.shrinkTo(0);
    this.fit();
    noteGarbage(beforeBytes - this.tables.sizeBytes - this.sections.sizeBytes);
  }

  #fitSections(): void {
    const otherBytes = this.tables.sizeBytes + this.blocks.sizeBytes;
    this.sections.shrinkTo(this.#budget.limitOf(this.#threadIndex) - otherBytes);
    this.#budget.publish(this.#threadIndex, otherBytes + this.sections.sizeBytes);
    reportCacheSize(otherBytes + this.sections.sizeBytes);
  }
}

/** Layout of the shared memory: a word to wake threads, the current limit, each thread's usage. */
const WAKE_WORD = 0;
const LIMIT_WORD = 1;
const FIRST_THREAD_WORD = 2;
/**
 * The caches keep this share of their budget even if running queries need the memory. It holds the
 * small entries of new data, and rereading those for every query would take more memory.
 */
const KEPT_SHARE = 1 / 8;
/** Sizes are stored in this unit, so that they fit into 32 bits. */
const UNIT_BYTES = 1024;

/** With this, a thread joins a {@link CacheBudget}. It can be sent with `postMessage`. */
export interface SharedBudget {
  readonly totalBytes: number;
  readonly words: Int32Array<SharedArrayBuffer>;
}

/**
 * One cache budget for all query threads, which publish their use in shared memory. A thread may
 * take whatever the others leave, so a single busy thread has the whole budget. It is also entitled
 * to an equal share. If taking that share exceeds the budget, the others are woken and shrink.
 */
export class CacheBudget {
  readonly shared: SharedBudget;

  static create(totalBytes: number, slotCount: number): CacheBudget {
    const words = new Int32Array(new SharedArrayBuffer(4 * (FIRST_THREAD_WORD + slotCount)));
    words[LIMIT_WORD] = Math.ceil(totalBytes / UNIT_BYTES);
    return new CacheBudget({ totalBytes, words });
  }

  constructor(shared: SharedBudget) {
    this.shared = shared;
  }

  /** The memory that all threads use together. */
  get usedBytes(): number {
    const { words } = this.shared;
    let units = 0;
    for (let word = FIRST_THREAD_WORD; word < words.length; word++) units += Atomics.load(words, word);
    return units * UNIT_BYTES;
  }

  /** Limits the caches to the memory that running work leaves. */
  fitInto(availableBytes: number): void {
    const { totalBytes, words } = this.shared;
    const units = Math.ceil(
      Math.min(totalBytes, Math.max(availableBytes, totalBytes * KEPT_SHARE)) / UNIT_BYTES,
    );
    if (units < Atomics.exchange(words, LIMIT_WORD, units)) this.#wakeIfExceeded();
  }

  /** Returns how much a thread may use at this moment. */
  limitOf(threadIndex: number): number {
    const { words } = this.shared;
    const totalBytes = this.#limitBytes;
    let otherCount = 0;
    let otherUnits = 0;
    for (let word = FIRST_THREAD_WORD; word < words.length; word++) {
      const units = word === FIRST_THREAD_WORD + threadIndex ? 0 : Atomics.load(words, word);
      if (units > 0) otherCount++;
      otherUnits += units;
    }
    return Math.max(totalBytes / (otherCount + 1), totalBytes - otherUnits * UNIT_BYTES);
  }

  /** Publishes how much a thread uses. */
  publish(threadIndex: number, usedBytes: number): void {
    const { words } = this.shared;
    const units = Math.floor(usedBytes / UNIT_BYTES);
    const hasGrown = units > Atomics.exchange(words, FIRST_THREAD_WORD + threadIndex, units);
    if (hasGrown) this.#wakeIfExceeded();
  }

  /** Resolves the next time that the caches have to shrink. */
  async whenExceeded(): Promise<void> {
    await Atomics.waitAsync(this.shared.words, WAKE_WORD, 0).value;
  }

  get #limitBytes(): number {
    return Math.min(this.shared.totalBytes, Atomics.load(this.shared.words, LIMIT_WORD) * UNIT_BYTES);
  }

  #wakeIfExceeded(): void {
    if (this.usedBytes > this.#limitBytes) Atomics.notify(this.shared.words, WAKE_WORD);
  }
}
