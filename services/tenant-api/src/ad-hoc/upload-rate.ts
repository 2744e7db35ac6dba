import { ResourceExhaustedError } from "@hearth/errors";
import { type Clock, TokenBuckets } from "@hearth/runtime";

export interface UploadRateDeps {
  readonly adHocUploadsPerMinuteOf: (tenant: string) => number;
  readonly clock: Clock;
}

/** Limits how often each tenant uploads. Uploads have a size limit, so this bounds bytes too. */
export class UploadRate {
  readonly #deps: UploadRateDeps;
  readonly #buckets: TokenBuckets;

  constructor(deps: UploadRateDeps) {
    this.#deps = deps;
    this.#buckets = new TokenBuckets(deps.clock);
  }

  /** @throws {ResourceExhaustedError} if the tenant may not upload now. */
  admit(tenant: string): void {
    const perMinute = this.#deps.adHocUploadsPerMinuteOf(tenant);
    if (perMinute === 0) return;
    if (this.#buckets.of(tenant, { ratePerSecond: perMinute / 60, burst: perMinute }).tryTake()) return;
    throw new ResourceExhaustedError(
      `too many ad hoc uploads: tenant=${tenant} limit=${perMinute} per minute; retry later, or raise ad_hoc_uploads_per_minute (-ad-hoc-profiles.uploads-per-minute)`,
      { retryAfterMs: Math.ceil(60_000 / perMinute) },
    );
  }
}
