import { BoundedLabel } from "@hearth/telemetry";

/** Limit of tenants whose values are remembered. */
const MAX_TENANTS = 10_000;

/**
 * Bounds the values of a metric label per tenant: the first `capacity` values of a tenant pass, all
 * others become `overflow`. One tenant cannot use up another tenant's allowance.
 */
export class TenantNames {
  readonly #capacity: number;
  readonly #overflow: string;
  readonly #names = new Map<string, BoundedLabel>();

  constructor(capacity: number, overflow = "other") {
    this.#capacity = capacity;
    this.#overflow = overflow;
  }

  of(tenant: string, value: string): string {
    let names = this.#names.get(tenant);
    if (!names) {
      if (this.#names.size >= MAX_TENANTS) this.#names.clear();
      this.#names.set(tenant, (names = new BoundedLabel(this.#capacity, this.#overflow)));
    }
    return names.of(value);
  }
}
