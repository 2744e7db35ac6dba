import type { DistributorMetrics } from "../metrics.ts";
import { TenantNames } from "../tenant-names.ts";

/**
 * Limit of distinct groups per tenant. A tenant configures at most 50, but a name that contains
 * labels can expand to many groups.
 */
const MAX_GROUPS = 100;
/**
 * Label value for profiles without a group and for groups above the limit. Tenants cannot use this
 * name.
 */
const NO_GROUP = "other";

/** Counts bytes by usage group. */
export class UsageCounters {
  readonly #metrics: DistributorMetrics;
  readonly #names = new TenantNames(MAX_GROUPS, NO_GROUP);

  constructor(metrics: DistributorMetrics) {
    this.#metrics = metrics;
  }

  /** @param labels - `type` is the name of the profile, bounded by the caller. */
  received(groups: readonly string[], labels: { type: string; tenant: string }, bytes: number): void {
    for (const usage_group of this.#labelsOf(labels.tenant, groups))
      this.#metrics.usageGroupReceivedBytes.inc({ ...labels, usage_group }, bytes);
  }

  discarded(groups: readonly string[], labels: { reason: string; tenant: string }, bytes: number): void {
    for (const usage_group of this.#labelsOf(labels.tenant, groups))
      this.#metrics.usageGroupDiscardedBytes.inc({ ...labels, usage_group }, bytes);
  }

  #labelsOf(tenant: string, groups: readonly string[]): Iterable<string> {
    if (groups.length === 0) return [NO_GROUP];
    // Groups above the limit share a label value, which must count only once.
    return new Set(groups.map((group) => this.#names.of(tenant, group)));
  }
}
