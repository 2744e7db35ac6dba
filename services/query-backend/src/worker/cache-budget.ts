/** The first word of the shared memory is for waking threads. The use of each slot follows. */
const WAKE_WORD = 0;
const FIRST_SLOT_WORD = 1;
/** Uses are stored in this unit, so that they fit into a word. */
const UNIT_BYTES = 1024;

/** What a thread needs to join a {@link CacheBudget}. It can be sent with `postMessage`. */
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
    const words = new Int32Array(new SharedArrayBuffer(4 * (FIRST_SLOT_WORD + slotCount)));
    return new CacheBudget({ totalBytes, words });
  }

  constructor(shared: SharedBudget) {
    this.shared = shared;
  }

  /** The memory that all threads use together. */
  get usedBytes(): number {
    const { words } = this.shared;
    let units = 0;
    for (let word = FIRST_SLOT_WORD; word < words.length; word++) units += Atomics.load(words, word);
    return units * UNIT_BYTES;
  }

  /** Returns how much the thread in `slot` may use at this moment. */
  limitOf(slot: number): number {
    const { totalBytes, words } = this.shared;
    let otherCount = 0;
    let otherUnits = 0;
    for (let word = FIRST_SLOT_WORD; word < words.length; word++) {
      const units = word === FIRST_SLOT_WORD + slot ? 0 : Atomics.load(words, word);
      if (units > 0) otherCount++;
      otherUnits += units;
    }
    return Math.max(totalBytes / (otherCount + 1), totalBytes - otherUnits * UNIT_BYTES);
  }

  /** Publishes how much the thread in `slot` uses. */
  publish(slot: number, usedBytes: number): void {
    const { totalBytes, words } = this.shared;
    const units = Math.floor(usedBytes / UNIT_BYTES);
    const hasGrown = units > Atomics.exchange(words, FIRST_SLOT_WORD + slot, units);
    if (hasGrown && this.usedBytes > totalBytes) Atomics.notify(words, WAKE_WORD);
  }

  /** Resolves the next time that a thread grows while the budget is exceeded. */
  async whenExceeded(): Promise<void> {
    await Atomics.waitAsync(this.shared.words, WAKE_WORD, 0).value;
  }
}
