import type { DistributorMetrics } from "../metrics.ts";
import { TenantLabelLimiter } from "./tenant-names.ts";

/**
 * The maximum number of distinct usage groups that the metrics track per tenant. A tenant can
 * configure at most 50 groups, but a group name with label placeholders can expand into many
 * different names.
 */
const MAX_GROUPS = 100;
/**
 * The `usage_group` label value for profiles that belong to no group, and for any groups beyond
 * {@link MAX_GROUPS}. The name is reserved, so tenants cannot use it for a group of their own.
 */
const NO_GROUP = "other";

/** Maintains the byte counters for each usage group: a set of series that is metered together. */
export class MeteringCounters {
  readonly #metrics: DistributorMetrics;
  readonly #names = new TenantLabelLimiter(MAX_GROUPS, NO_GROUP);

  constructor(metrics: DistributorMetrics) {
    this.#metrics = metrics;
  }

  /**
   * Adds `bytes` to the received-bytes counter of each group.
   *
   * @param labels - the metric labels. `type` is the profile name, and the caller must limit its
   *   cardinality.
   */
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
    // All groups beyond `MAX_GROUPS` map to the same label value. Deduplicate the values so that
    // the bytes are added to that counter only once.
    return new Set(groups.map((group) => this.#names.of(tenant, group)));
  }
}
