import { SESSION_LABEL, sortLabels, type Label } from "@hearth/labels";
import type { TenantLimits } from "@hearth/limits";
import { readColumnsHeader, seriesKey } from "@hearth/profile";
import type { Batch } from "../../prepare/batch.ts";
import type { EncodedProfile } from "../../prepare/prepare-profiles.ts";

/** A batch from one pushed profile, with the keys needed to aggregate it. */
export interface KeyedBatch extends Batch {
  /**
   * The aggregation key, made up of the tenant, service, profile name, labels and time window.
   * Batches with the same key can be summed.
   */
  readonly key: string;
  /** An ID that combines the profile ID and the service name. A retried push gets the same ID. */
  readonly id: string;
}

/**
 * Returns whether aggregation is enabled for the tenant. This requires both the aggregation window
 * and the aggregation period to be set.
 */
export function isAggregated({ aggregationWindowMs, aggregationPeriodMs }: TenantLimits): boolean {
  return aggregationWindowMs > 0 && aggregationPeriodMs > 0;
}

/**
 * Attaches an aggregation key and an ID to each batch of a profile.
 *
 * @param labels - the labels as the client sent them. The session ID label is left out of the key,
 *   so that profiles from different instances of a service can be summed.
 */
export function keyedBatches(
  tenant: string,
  { batches, counts }: EncodedProfile,
  labels: readonly Label[],
  { aggregationWindowMs, aggregationPeriodMs }: TenantLimits,
): KeyedBatch[] {
  const windowMs = Math.max(aggregationWindowMs, aggregationPeriodMs);
  const sorted = sortLabels(labels.filter(({ name }) => name !== SESSION_LABEL));
  return batches.map(({ serviceName, fingerprint, columns }) => {
    const { timeMs = 0, profileId } = readColumnsHeader(columns);
    const window = Math.floor(timeMs / windowMs);
    return {
      serviceName,
      fingerprint,
      columns,
      key: JSON.stringify([tenant, serviceName, counts.profileName, window, seriesKey(sorted)]),
      id: `${Buffer.from(profileId).toString("hex")} ${serviceName}`,
    };
  });
}
