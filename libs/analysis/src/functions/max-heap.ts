/** A binary heap that returns the item with the largest weight first. */
export class MaxHeap<Item extends { readonly weight: number }> {
  readonly #items: Item[] = [];

  push(item: Item): void {
    const items = this.#items;
    let at = items.length;
    for (; at > 0 && items[(at - 1) >> 1]!.weight < item.weight; at = (at - 1) >> 1) {
      items[at] = items[(at - 1) >> 1]!;
    }
    items[at] = item;
  }

  pop(): Item | undefined {
    const items = this.#items;
    const largest = items[0];
    const last = items.pop();
    if (last === undefined || items.length === 0) return largest;
    let at = 0;
    for (let child = 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && items[child + 1]!.weight > items[child]!.weight) child++;
      if (items[child]!.weight <= last.weight) break;
      items[at] = items[child]!;
      at = child;
    }
    items[at] = last;
    return largest;
  }
}
