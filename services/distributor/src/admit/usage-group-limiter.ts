import type { ThrottledError } from "@hearth/errors";
import type { Random } from "@hearth/runtime";
import type { MeteringDecision, MeteringTask } from "../prepare/metering/usage-groups.ts";
import type { EvaluatedProfile } from "../prepare/otlp/evaluate-export.ts";
import type { Push } from "./admission.ts";
import type { IngestionQuota } from "./ingestion-quota.ts";

/**
 * Enforces the quota of each usage group (a configured set of a tenant's series), and supplies the
 * rules for quotas and sampling (keeping only a fraction of a group's profiles) that worker threads
 * apply to a push.
 */
export class UsageGroupLimiter {
  readonly #quota: IngestionQuota;
  readonly #random: Random;

  constructor(deps: { quota: IngestionQuota; random: Random }) {
    this.#quota = deps.quota;
    this.#random = deps.random;
  }

  /**
   * Returns the usage group rules and the random seed that a worker thread needs for one task, or
   * undefined if the tenant has no usage groups.
   */
  taskOf({ tenant, limits }: Push): MeteringTask | undefined {
    const { usageGroups, samplingRules, ingestionLimit, keepStrippedProfiles } = limits;
    if (usageGroups === null) return undefined;
    const sampled = Object.entries(samplingRules?.usage_groups ?? {});
    return {
      rules: {
        groups: usageGroups,
        probabilities: Object.fromEntries(sampled.map(([name, { probability }]) => [name, probability])),
        ...this.#quota.throttledGroups(tenant, ingestionLimit),
        keepStripped: keepStrippedProfiles,
      },
      seed: Math.floor(this.#random.next() * 2 ** 32),
    };
  }

  /**
   * Creates a function that checks the profiles in a push against their usage groups' quotas. That
   * function returns an error if a profile must be rejected. The push is counted only once per
   * usage group, no matter how many of its profiles belong to that group.
   */
  quotaCheckOf({
    tenant,
    limits,
  }: Push): (decision: MeteringDecision | undefined) => ThrottledError | undefined {
    const { ingestionLimit } = limits;
    const rejections = new Map<string, ThrottledError | undefined>();
    const quotaErrorOf = (group: string): ThrottledError | undefined => {
      if (ingestionLimit && !rejections.has(group))
        rejections.set(group, this.#quota.admitGroup(tenant, ingestionLimit, group));
      return rejections.get(group);
    };
    return (decision) => decision?.throttledBy.map(quotaErrorOf).find((rejection) => rejection !== undefined);
  }

  /**
   * Counts an OTLP export against the quotas of its usage groups.
   *
   * @returns an error for each profile that was rejected entirely, keyed by the profile's index in
   *   the export.
   */
  chargeExport(push: Push, evaluated: readonly EvaluatedProfile[]): Map<number, ThrottledError> {
    const checkQuota = this.quotaCheckOf(push);
    const rejected = new Map<number, ThrottledError>();
    for (const { index, decision } of evaluated) {
      if (decision.action !== "reject") {
        // Count the push against the quota, but ignore the result of the check. This profile's rows
        // have already been built and cannot be removed, so we admit the profile even if another
        // push has used up the quota in the meantime.
        checkQuota(decision);
        continue;
      }
      const { ingestionLimit } = push.limits;
      const [group] = decision.throttledBy;
      if (ingestionLimit && group !== undefined)
        rejected.set(index, this.#quota.groupError(ingestionLimit, group));
    }
    // A profile can have several decisions, and counts as rejected only if all of them reject.
    for (const { index, decision } of evaluated) if (decision.action !== "reject") rejected.delete(index);
    return rejected;
  }
}
