/**
 * An approximate LRU cache with a budget for the total weight of its entries. It has a young and an
 * old generation, and every entry that is added or read goes into the young generation. When that
 * generation reaches half of the budget, we drop the old generation and the young one takes its
 * place. An entry therefore stays cached as long as it is used once per generation, and a read
 * costs only a lookup.
 *
 * The working set is only guaranteed to stay cached if it fits in half of the budget. For working
 * sets that need nearly the whole budget, such as decoded block sections, a true LRU cache
 * (`lru-cache`) has a better hit rate.
 */
export class RecentMap<K, V> {
  readonly #halfBudget: number;
  #young = new Map<K, Entry<V>>();
  #old = new Map<K, Entry<V>>();
  #youngWeight = 0;

  /**
   * Creates a cache whose entries weigh at most `budget` in total. The cache may exceed this limit
   * if a single entry weighs more than `budget / 2`.
   */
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

  /**
   * Adds or replaces an entry. `weight` must be greater than 0, and must be in the same unit as the
   * map's budget.
   */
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
