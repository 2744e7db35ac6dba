/**
 * A cache that keeps recently used entries within a budget. It has two generations: new and used
 * entries go into the younger one. Once the younger one holds half of the budget, it becomes the
 * older one, and the previous older one is dropped. An entry therefore stays as long as it is used
 * once per generation, and reading it costs only a lookup.
 *
 * Entries in use are certain to stay only if they fit into half of the budget. If they barely fit
 * into all of it, as with decoded sections of blocks, an LRU list (`lru-cache`) keeps more of them.
 */
export class RecentMap<K, V> {
  readonly #halfBudget: number;
  #young = new Map<K, Entry<V>>();
  #old = new Map<K, Entry<V>>();
  #youngWeight = 0;

  /** @param budget - maximum total weight. It is exceeded only if a single entry weighs more. */
  constructor(budget: number) {
    this.#halfBudget = budget / 2;
  }

  get(key: K): V | undefined {
    const young = this.#young.get(key);
    if (young) return young.value;
    const old = this.#old.get(key);
    if (!old) return undefined;
    this.#old.delete(key);
    this.#add(key, old);
    return old.value;
  }

  /** @param weight - greater than 0, in the unit of the budget. */
  set(key: K, value: V, weight: number): void {
    this.#old.delete(key);
    this.#youngWeight -= this.#young.get(key)?.weight ?? 0;
    this.#add(key, { value, weight });
  }

  #add(key: K, entry: Entry<V>): void {
    if (this.#youngWeight + entry.weight > this.#halfBudget) {
      this.#young.delete(key);
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngWeight = 0;
    }
    this.#young.set(key, entry);
    this.#youngWeight += entry.weight;
  }
}

interface Entry<V> {
  readonly value: V;
  readonly weight: number;
}
