import { ThrottledError } from "@hearth/errors";
import { MAX_PROFILE_TYPES_BYTES } from "@hearth/profile";
import { TokenBuckets, type Clock, type TokenBucket } from "@hearth/runtime";

const MIB = 2 ** 20;
/**
 * The number of tokens charged per byte of indexed text, meaning the names of services and profile
 * types. This text costs extra because the metastore keeps several copies of it: in its log, in
 * memory and in snapshots.
 */
const INDEX_COST = 8;
/**
 * How far a token bucket may be overdrawn by the extra charge for indexed text (see `INDEX_COST`).
 * The overdraft is large enough to cover the profile type names in one profile. Without an
 * overdraft, a maximum-size profile could need more tokens than the bucket holds, and would never
 * be admitted.
 */
const MAX_DEBT_BYTES = INDEX_COST * MAX_PROFILE_TYPES_BYTES;

/** A tenant's rate limit. Fields that end in `Mb` are measured in MiB. */
export interface Rate {
  /** The sustained rate in MiB per second, or 0 for no limit. */
  readonly ingestionRateMb: number;
  /** The burst size in MiB. The maximum profile size replaces it if that is larger. */
  readonly ingestionBurstSizeMb: number;
  readonly maxProfileSizeBytes: number;
}

/** Limits each tenant's ingestion rate with a token bucket, where one token represents one byte. */
export class RateLimiter {
  readonly #buckets: TokenBuckets;

  constructor(deps: { clock: Clock }) {
    this.#buckets = new TokenBuckets(deps.clock);
  }

  /**
   * Checks whether a push of `sizeBytes` would currently be admitted, without taking any tokens.
   * Call this with an estimated size to reject a push before doing any work on it.
   *
   * @throws {ThrottledError} if the rate limit is exceeded.
   */
  check(tenant: string, sizeBytes: number, rate: Rate): void {
    if (rate.ingestionRateMb === 0) return;
    // The size is an estimate, and a recording (an uploaded file such as JFR) may be larger than
    // the bucket, so we never require more than a full bucket.
    const requiredBytes = Math.min(sizeBytes, burstBytes(rate));
    const tokens = this.#bucketOf(tenant, rate).balance();
    if (tokens < requiredBytes)
      throw rateError(tenant, rate, { sizeBytes, indexBytes: 0 }, refillMs(rate, tokens, requiredBytes));
  }

  /**
   * Takes tokens for a push of `sizeBytes` bytes. There is a surcharge for `indexedBytes`, the
   * amount of text that the push adds to the metastore's index.
   *
   * @throws {ThrottledError} if the rate limit is exceeded, in which case no tokens are
   *   taken.
   */
  take(tenant: string, sizeBytes: number, rate: Rate, indexedBytes = 0): void {
    if (rate.ingestionRateMb === 0) return;
    const bucket = this.#bucketOf(tenant, rate);
    const tokens = bucket.balance();
    const indexCost = INDEX_COST * indexedBytes;
    const indexBytes = Math.max(0, indexCost - MAX_DEBT_BYTES);
    const requiredBytes = sizeBytes + indexBytes;
    if (tokens < requiredBytes)
      throw rateError(
        tenant,
        rate,
        { sizeBytes: requiredBytes, indexBytes },
        refillMs(rate, tokens, requiredBytes),
      );
    bucket.take(sizeBytes + indexCost);
  }

  /**
   * Takes tokens even if that leaves the bucket with a negative balance. The tenant then has to
   * wait for the bucket to refill before it can push again.
   */
  overdraw(tenant: string, sizeBytes: number, rate: Rate, indexedBytes = 0): void {
    if (rate.ingestionRateMb > 0) this.#bucketOf(tenant, rate).take(sizeBytes + INDEX_COST * indexedBytes);
  }

  #bucketOf(tenant: string, rate: Rate): TokenBucket {
    return this.#buckets.of(tenant, { ratePerSecond: rate.ingestionRateMb * MIB, burst: burstBytes(rate) });
  }
}

/** Returns the capacity of a tenant's token bucket. */
export function burstBytes({ ingestionBurstSizeMb, maxProfileSizeBytes }: Rate): number {
  return Math.max(ingestionBurstSizeMb * MIB, maxProfileSizeBytes);
}

/** Returns the time until a bucket with `tokens` holds enough, or undefined if it never will. */
function refillMs(rate: Rate, tokens: number, requiredBytes: number): number | undefined {
  if (requiredBytes > burstBytes(rate)) return undefined;
  return Math.ceil(((requiredBytes - tokens) / (rate.ingestionRateMb * MIB)) * 1000);
}

/**
 * Creates the error for a push that exceeds the rate limit.
 *
 * @param push.indexBytes - the portion of `sizeBytes` that is charged for storing the names of
 *   services and profile types in the metastore's index.
 */
function rateError(
  tenant: string,
  rate: Rate,
  push: { sizeBytes: number; indexBytes: number },
  retryAfterMs: number | undefined,
): ThrottledError {
  const { sizeBytes, indexBytes } = push;
  const [advice, setting] =
    sizeBytes > burstBytes(rate)
      ? ["send smaller requests", "-distributor.ingestion-burst-size-mb"]
      : ["send less", "-distributor.ingestion-rate-limit-mb"];
  return new ThrottledError(
    {
      reason: "rate_limited",
      problem:
        `push rate limit (ingestion_rate_mb: ${rate.ingestionRateMb} MiB per second, ingestion_burst_size_mb: ` +
        `${(burstBytes(rate) / MIB).toFixed(1)} MiB) of tenant ${tenant} exceeded ` +
        (sizeBytes > 0 ? `while adding ${(sizeBytes / MIB).toFixed(3)} MiB` : "by earlier uploads") +
        (indexBytes > 0
          ? `, including ${(indexBytes / MIB).toFixed(3)} MiB for names of services and profile types, which count eight times`
          : ""),
      setting,
      remedy:
        (indexBytes > 0 ? "move variable parts of names into labels, " : "") +
        `${advice}, or raise ${setting} globally or in the overrides of this tenant`,
    },
    { retryAfterMs },
  );
}
