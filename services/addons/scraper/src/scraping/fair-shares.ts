import { ResourcePool } from "@hearth/runtime";

/** Says who is charged for the limited resources that a scrape target uses. */
export interface FairnessKey {
  readonly tenant: string;
  /** The scrape job, and for a pod also its namespace. No two tenants have the same group. */
  readonly group: string;
}

/**
 * Divides a capacity among tenants, and each tenant's part among its groups. Anybody may use what
 * is free, but has to give it back when somebody with less needs it.
 */
export class FairShares<Item> {
  readonly #tenants: ResourcePool;
  readonly #groups = new Map<string, ResourcePool>();
  readonly #items = new Map<string, ResourcePool<Item>>();

  constructor(capacity: number) {
    this.#tenants = new ResourcePool({ capacity });
  }

  get capacity(): number {
    return this.#tenants.capacity;
  }

  get total(): number {
    return this.#tenants.total;
  }

  fits(amount: number): boolean {
    return this.total + amount <= this.capacity;
  }

  /** Replaces what is recorded for an item. An amount of 0 removes the item. */
  set({ tenant, group }: FairnessKey, item: Item, amount: number): void {
    const groups = this.#groups.get(tenant) ?? new ResourcePool();
    const items = this.#items.get(group) ?? new ResourcePool<Item>();
    items.set(item, amount);
    groups.set(group, items.total);
    this.#tenants.set(tenant, groups.total);
    if (items.total > 0) this.#items.set(group, items);
    else this.#items.delete(group);
    if (groups.total > 0) this.#groups.set(tenant, groups);
    else this.#groups.delete(tenant);
  }

  /** Returns the items of the largest group of the largest tenant. */
  largest(): ResourcePool<Item> | undefined {
    return this.#largestOf(this.#tenants.largest());
  }

  /**
   * Returns the items of the group that has to make room if the given group needs `amount` more. A
   * tenant or group makes room only if it uses more than the asking one would afterward, so
   * capacity never moves back and forth.
   */
  itemsToEvictFor({ tenant, group }: FairnessKey, amount: number): ResourcePool<Item> | undefined {
    const tenants = this.#tenants;
    const largest = tenants.largest() ?? tenant;
    if (tenants.usedBy(largest) > tenants.usedBy(tenant) + amount) return this.#largestOf(largest);
    const items = this.#largestOf(tenant);
    return items && items.total > (this.#items.get(group)?.total ?? 0) + amount ? items : undefined;
  }

  #largestOf(tenant = ""): ResourcePool<Item> | undefined {
    return this.#items.get(this.#groups.get(tenant)?.largest() ?? "");
  }
}
