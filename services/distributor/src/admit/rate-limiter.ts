import { ThrottledError } from "@hearth/errors";
import { TokenBuckets, type Clock, type TokenBucket } from "@hearth/runtime";

const MIB = 2 ** 20;
/**
 * By default, a tenant may send the data of this many seconds at once. Agents upload every 10 or 15
 * seconds, and those of a whole fleet may do so in the same instant.
 */
const BURST_SECONDS = 15;
/** Agents' regular uploads are smaller than this. */
const LARGE_BYTES = 4 * MIB;

/** A tenant's rate limit. Fields that end in `Mb` are measured in MiB. */
export interface Rate {
  /** The sustained rate in MiB per second, or 0 for no limit. */
  readonly ingestionRateMb: number;
  /** The burst size in MiB, or 0 for `BURST_SECONDS` of the rate. */
  readonly ingestionBurstSizeMb: number;
}

/**
 * Limits each tenant's ingestion rate with token buckets, where one token represents one byte.
 *
 * A request of any size is admitted while tokens are left, and may overdraw them. So no request is
 * too large to be admitted, and later ones wait until the debt is paid.
 *
 * The debt of one large upload must not stop the tenant's agents. So small requests have a bucket of
 * their own, and large ones wait for a second bucket that counts all requests. The large ones thus
 * get what the small ones leave of the rate.
 */
export class RateLimiter {
  readonly #small: TokenBuckets;
  readonly #all: TokenBuckets;

  constructor(deps: { clock: Clock }) {
    this.#small = new TokenBuckets(deps.clock);
    this.#all = new TokenBuckets(deps.clock);
  }

  /**
   * Checks whether a request of `sizeBytes` would be admitted now, without taking any tokens.
   *
   * @throws {ThrottledError} if the rate limit is exceeded.
   */
  check(tenant: string, sizeBytes: number, rate: Rate): void {
    if (rate.ingestionRateMb === 0) return;
    const tokens = bucketOf(isLarge(sizeBytes, rate) ? this.#all : this.#small, tenant, rate).balance();
    if (tokens <= 0) throw rateError(tenant, rate, { sizeBytes, debtBytes: -tokens });
  }

  /**
   * Admits a request of `sizeBytes`, and takes `costBytes` tokens for it.
   *
   * @throws {ThrottledError} if the rate limit is exceeded, in which case no tokens are taken.
   */
  take(tenant: string, sizeBytes: number, rate: Rate, costBytes = sizeBytes): void {
    if (rate.ingestionRateMb === 0) return;
    this.check(tenant, sizeBytes, rate);
    bucketOf(this.#all, tenant, rate).take(costBytes);
    if (!isLarge(sizeBytes, rate)) bucketOf(this.#small, tenant, rate).take(costBytes);
  }
}

/** Tells whether a request only gets the share of the rate that smaller ones leave. */
export function isLarge(sizeBytes: number, rate: Rate): boolean {
  return sizeBytes > Math.min(LARGE_BYTES, burstBytes(rate));
}

function burstBytes({ ingestionBurstSizeMb, ingestionRateMb }: Rate): number {
  return (ingestionBurstSizeMb || BURST_SECONDS * ingestionRateMb) * MIB;
}

function bucketOf(buckets: TokenBuckets, tenant: string, rate: Rate): TokenBucket {
  return buckets.of(tenant, { ratePerSecond: rate.ingestionRateMb * MIB, burst: burstBytes(rate) });
}

function rateError(
  tenant: string,
  rate: Rate,
  { sizeBytes, debtBytes }: { sizeBytes: number; debtBytes: number },
): ThrottledError {
  const setting = "-distributor.ingestion-rate-limit-mb";
  return new ThrottledError(
    {
      reason: "rate_limited",
      problem:
        `push rate limit (ingestion_rate_mb: ${rate.ingestionRateMb} MiB per second, ingestion_burst_size_mb: ` +
        `${(burstBytes(rate) / MIB).toFixed(1)} MiB) of tenant ${tenant} exceeded ` +
        `while adding ${(sizeBytes / MIB).toFixed(3)} MiB`,
      setting,
      remedy: `send less, or raise ${setting} globally or in the overrides of this tenant`,
    },
    { retryAfterMs: Math.floor((1000 * debtBytes) / (rate.ingestionRateMb * MIB)) + 1 },
  );
}
