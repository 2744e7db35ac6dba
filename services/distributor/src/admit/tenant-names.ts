import { BoundedLabel } from "@hearth/telemetry";

/** The maximum number of tenants whose label values are tracked. */
const MAX_TENANTS = 10_000;

/**
 * Limits the cardinality of a metric label for each tenant. A tenant's first `capacity` distinct
 * values are kept, and any further values are replaced with `overflow`. One tenant cannot use up
 * another tenant's quota.
 */
export class TenantLabelLimiter {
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
