import { ResourceExhaustedError } from "@hearth/errors";
import { type Clock, RecentMap, TokenBucket } from "@hearth/runtime";

export interface UploadRateDeps {
  readonly adHocUploadsPerMinuteOf: (tenant: string) => number;
  readonly clock: Clock;
}

const MEMORY_BYTES = 8 * 2 ** 20;
const ENTRY_BYTES = 500;

/** Limits how often each tenant uploads. Uploads have a size limit, so this bounds bytes too. */
export class UploadRate {
  readonly #deps: UploadRateDeps;
  readonly #buckets = new RecentMap<string, { perMinute: number; tokens: TokenBucket }>(MEMORY_BYTES);

  constructor(deps: UploadRateDeps) {
    this.#deps = deps;
  }

  /** @throws {ResourceExhaustedError} if the tenant may not upload now. */
  admit(tenant: string): void {
    const perMinute = this.#deps.adHocUploadsPerMinuteOf(tenant);
    if (perMinute === 0) return;
    let bucket = this.#buckets.get(tenant);
    if (bucket?.perMinute !== perMinute) {
      const tokens = new TokenBucket({ ratePerSecond: perMinute / 60, burst: perMinute }, this.#deps.clock);
      bucket = { perMinute, tokens };
      this.#buckets.set(tenant, bucket, ENTRY_BYTES);
    }
    if (bucket.tokens.tryTake()) return;
    throw new ResourceExhaustedError(
      `too many ad hoc uploads: tenant=${tenant} limit=${perMinute} per minute; retry later, or raise ad_hoc_uploads_per_minute (-ad-hoc-profiles.uploads-per-minute)`,
      { retryAfterMs: Math.ceil(60_000 / perMinute) },
    );
  }
}
