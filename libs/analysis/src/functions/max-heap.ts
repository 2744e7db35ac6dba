interface Entry<Item> {
  readonly item: Item;
  readonly weight: number;
  readonly arrival: number;
}

/**
 * A binary heap that returns the item with the largest weight first. Ties leave in the order in
 * which they came, so lighter items have no effect on that order.
 */
export class MaxHeap<Item extends { readonly weight: number }> {
  readonly #entries: Entry<Item>[] = [];
  #arrivals = 0;

  push(item: Item): void {
    const entries = this.#entries;
    const entry = { item, weight: item.weight, arrival: this.#arrivals++ };
    let at = entries.length;
    for (; at > 0 && isBefore(entry, entries[(at - 1) >> 1]!); at = (at - 1) >> 1) {
      entries[at] = entries[(at - 1) >> 1]!;
    }
    entries[at] = entry;
  }

  pop(): Item | undefined {
    const entries = this.#entries;
    const largest = entries[0]?.item;
    const last = entries.pop();
    if (last === undefined || entries.length === 0) return largest;
    let at = 0;
    for (let child = 1; child < entries.length; child = 2 * at + 1) {
      if (child + 1 < entries.length && isBefore(entries[child + 1]!, entries[child]!)) child++;
      if (isBefore(last, entries[child]!)) break;
      entries[at] = entries[child]!;
      at = child;
    }
    entries[at] = last;
    return largest;
  }
}

function isBefore(a: Entry<unknown>, b: Entry<unknown>): boolean {
  return a.weight > b.weight || (a.weight === b.weight && a.arrival < b.arrival);
}
