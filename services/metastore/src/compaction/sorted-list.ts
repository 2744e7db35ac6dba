/**
 * Distinct items in sorted order. Unlike a heap, it can be read in order without being changed, and
 * can remove any item. An insertion moves the later items, which takes microseconds for the tens of
 * thousands of items that it is meant for.
 */
export class SortedList<Item> {
  readonly #items: Item[] = [];
  readonly #compare: (a: Item, b: Item) => number;

  /** @param compare - must return 0 only for an item and itself. */
  constructor(compare: (a: Item, b: Item) => number) {
    this.#compare = compare;
  }

  get items(): readonly Item[] {
    return this.#items;
  }

  add(item: Item): void {
    this.#items.splice(this.#positionOf(item), 0, item);
  }

  /** Removes an item. Returns false if the list does not contain it. */
  delete(item: Item): boolean {
    const position = this.#positionOf(item);
    if (this.#items[position] !== item) return false;
    this.#items.splice(position, 1);
    return true;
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
