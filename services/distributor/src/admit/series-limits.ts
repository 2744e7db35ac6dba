import { ThrottledError } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { readColumnsHeader } from "@hearth/profile";
import type { Clock } from "@hearth/runtime";
import type { PreparedBatch } from "../prepare/prepared-batch.ts";
import { ActiveItems, type LimitErrorFactory } from "./active-items.ts";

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
