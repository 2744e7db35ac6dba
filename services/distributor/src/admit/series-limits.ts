import { ThrottledError } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { readColumnsHeader } from "@hearth/profile";
import { ByteCache, scaledLimit, type Clock } from "@hearth/runtime";
import type { PreparedBatch } from "../prepare/batch.ts";

/** How long a client should wait before retrying a push that {@link SeriesLimits} rejected. */
const RETRY_AFTER_MS = 60_000;

/** Limits the active series, label names and profile types of each tenant. */
export class SeriesLimits {
  readonly #series: ActiveItems;
  readonly #labelNames: ActiveItems;
  readonly #profileTypes: ActiveItems;

  constructor(deps: { clock: Clock }) {
    this.#series = new ActiveItems({ ...deps, limitError: tooManySeries });
    this.#labelNames = new ActiveItems({ ...deps, limitError: tooManyLabelNames });
    this.#profileTypes = new ActiveItems({ ...deps, limitError: tooManyProfileTypes });
  }

  /**
   * Checks the batches against the tenant's limits on label names, profile types and series.
   * Returns an error if a limit would be exceeded, or undefined if the batches are admitted.
   */
  admit(
    tenant: string,
    limits: Pick<
      TenantLimits,
      "maxActiveSeriesPerTenant" | "maxLabelNamesPerTenant" | "maxProfileTypesPerTenant"
    >,
    batches: readonly PreparedBatch[],
  ): ThrottledError | undefined {
    const labelNames = (): string[] => batches.flatMap((batch) => batch.labelNames);
    const profileTypes = (): string[] => batches.flatMap((batch) => batch.profileTypes);
    const fingerprints = (): string[] =>
      batches.flatMap(({ columns }) =>
        Array.from(readColumnsHeader(columns).fingerprints, (fingerprint) => fingerprint.toString(36)),
      );
    return this.#labelNames.admit(tenant, limits.maxLabelNamesPerTenant, labelNames, () =>
      this.#profileTypes.admit(tenant, limits.maxProfileTypesPerTenant, profileTypes, () =>
        this.#series.admit(tenant, limits.maxActiveSeriesPerTenant, fingerprints),
      ),
    );
  }
}

/** @param limited - the items in the plural, and their limit's flag and YAML key. */
function tooMany(limited: Record<"items" | "setting" | "key" | "advice", string>): LimitErrorFactory {
  const { items, setting, key, advice } = limited;
  return ({ tenant, limit, active, newCount }) =>
    new ThrottledError(
      {
        reason: "series_limit",
        problem: `too many ${items}, rejecting new ones: active=${active} new=${newCount} ${key}=${limit} tenant=${tenant}`,
        setting,
        remedy: `${advice}, or raise ${setting} globally or in the overrides of this tenant`,
      },
      { retryAfterMs: RETRY_AFTER_MS },
    );
}

const tooManySeries = tooMany({
  items: "active series",
  setting: "-distributor.max-active-series-per-tenant",
  key: "max_active_series_per_tenant",
  advice: "send labels with fewer distinct values",
});
const tooManyLabelNames = tooMany({
  items: "distinct label names",
  setting: "-validation.max-label-names-per-tenant",
  key: "max_label_names_per_tenant",
  advice: "move variable parts of names into label values",
});
const tooManyProfileTypes = tooMany({
  items: "distinct profile types",
  setting: "-validation.max-profile-types-per-tenant",
  key: "max_profile_types_per_tenant",
  advice: "move variable parts of names into labels",
});

/** How long an item stays active after it was last pushed. */
const ACTIVE_MS = 10 * 60_000;
/** The memory for tracking about 30,000 tenants. It excludes their items, which `limit` bounds. */
const TENANTS_BYTES = 64 * 2 ** 20;
const TENANT_BYTES = 2100;

/** Creates the error to return when new items would put a tenant over its limit. */
export type LimitErrorFactory = (counts: {
  readonly tenant: string;
  readonly limit: number;
  readonly active: number;
  readonly newCount: number;
}) => ThrottledError;

/**
 * Limits how many distinct items, such as series, a tenant can have active at once. When the tenant
 * reaches the limit, new items are rejected, but items that are already active are still accepted.
 * Tenants without a limit are not tracked, which keeps memory usage bounded.
 */
export class ActiveItems {
  readonly #clock: Clock;
  readonly #limitError: LimitErrorFactory;
  readonly #tenants = new ByteCache<ByteCache<true>>(scaledLimit(TENANTS_BYTES));

  constructor(deps: { clock: Clock; limitError: LimitErrorFactory }) {
    this.#clock = deps.clock;
    this.#limitError = deps.limitError;
  }

  /**
   * Admits a profile's items if they all fit within the tenant's limit. Otherwise, none are
   * admitted.
   *
   * @param limit - the maximum number of active items; 0 means no limit.
   * @param items - returns the items, and is called only if there is a limit. Items are strings
   *   because JavaScript hashes numbers predictably, so numeric items would let a client force hash
   *   collisions.
   * @param admitRest - checks any remaining limits. If it returns an error, the items are not
   *   recorded.
   * @returns an error if the profile is rejected, or undefined if it is admitted.
   */
  admit(
    tenant: string,
    limit: number,
    items: () => Iterable<string>,
    admitRest?: () => ThrottledError | undefined,
  ): ThrottledError | undefined {
    if (limit === 0) {
      this.#tenants.delete(tenant);
      return admitRest?.();
    }
    const nowMs = this.#clock.monotonicMs();
    this.#tenants.expire(nowMs, ACTIVE_MS);
    const active = this.#tenants.peek(tenant) ?? new ByteCache<true>(Infinity);
    active.expire(nowMs, ACTIVE_MS);
    const distinct = new Set(items());
    let newCount = 0;
    for (const item of distinct) if (active.peek(item) === undefined) newCount++;
    if (newCount > 0 && active.size + newCount > limit)
      return this.#limitError({ tenant, limit, active: active.size, newCount });
    const rejection = admitRest?.();
    if (rejection) return rejection;
    for (const item of distinct) active.set(item, true, 0);
    this.#tenants.set(tenant, active, TENANT_BYTES);
    return undefined;
  }
}
