/**
 * A cache that keeps recently used entries within a weight budget. It has a young and an old
 * generation. Whenever an entry is added or read, it goes into the young generation. When the young
 * generation reaches half of the budget, it replaces the old generation, whose entries are dropped.
 * An entry therefore stays cached as long as it is used once per generation, and a read costs only
 * a lookup.
 *
 * The working set is only guaranteed to stay cached if it fits in half of the budget. If it needs
 * nearly the whole budget, as decoded block sections do, a true LRU cache (`lru-cache`) retains
 * more of it.
 */
export class RecentMap<K, V> {
  readonly #halfBudget: number;
  #young = new Map<K, Entry<V>>();
  #old = new Map<K, Entry<V>>();
  #youngWeight = 0;

  /**
   * Creates a cache whose entries weigh at most `budget` in total. The total can only go higher if
   * a single entry weighs more than half of the budget.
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
   * Adds or replaces an entry. `weight` must be greater than 0 and use the same unit as the budget.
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
