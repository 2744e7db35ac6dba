/** From this many items on, it is faster to rebuild the list than to handle each. */
const MANY = 256;

/**
 * Distinct items in sorted order. Unlike a heap, it can be read in order without being changed, and
 * can remove any item. An insertion moves the later items, which takes microseconds for the tens of
 * thousands of items that it is meant for.
 */
export class SortedList<Item> {
  #items: Item[] = [];
  readonly #compare: (a: Item, b: Item) => number;

  /** @param compare - must return 0 only for an item and itself. */
  constructor(compare: (a: Item, b: Item) => number) {
    this.#compare = compare;
  }

  get items(): readonly Item[] {
    return this.#items;
  }

  add(items: readonly Item[]): void {
    if (items.length >= MANY) this.#items = this.#items.concat(items).sort(this.#compare);
    else for (const item of items) this.#items.splice(this.#positionOf(item), 0, item);
  }

  /** Removes those of the given items that are in the list. */
  delete(items: readonly Item[]): void {
    if (items.length >= MANY) {
      const deleted = new Set(items);
      this.#items = this.#items.filter((item) => !deleted.has(item));
      return;
    }
    for (const item of items) {
      const position = this.#positionOf(item);
      if (this.#items[position] === item) this.#items.splice(position, 1);
    }
  }

  /** Removes and returns the items at the end of the list for which `test` is true. */
  takeLast(test: (item: Item) => boolean): Item[] {
    return this.#items.splice(this.#items.findLastIndex((item) => !test(item)) + 1);
  }

  #positionOf(item: Item): number {
    let low = 0;
    let high = this.#items.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(this.#items[middle]!, item) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
