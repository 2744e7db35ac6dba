import { ResourceExhaustedError } from "@hearth/errors";
import { MAX_PROFILE_TYPES_BYTES } from "@hearth/profile";
import type { Clock } from "@hearth/runtime";

const MIB = 2 ** 20;
/**
 * Tokens for each byte of indexed text, which consists of the names of services and profile types.
 * The metastore keeps several copies of it: in its log, its memory and its snapshots.
 */
const INDEX_COST = 8;
/**
 * Indexed text may overdraw the bucket by this many tokens, which covers the profile types of one
 * profile. Otherwise, the largest allowed profile could never pass.
 */
const MAX_DEBT_BYTES = INDEX_COST * MAX_PROFILE_TYPES_BYTES;
/** Once there are more buckets than this, the full ones are removed. */
const MAX_IDLE_BUCKETS = 10_000;

/** Rate limit of a tenant. Its settings count MiB. */
export interface Rate {
  /** MiB per second; 0 means no limit. */
  readonly ingestionRateMb: number;
  /** Burst in MiB. It is increased if the largest allowed profile would not fit. */
  readonly ingestionBurstSizeMb: number;
  readonly maxProfileSizeBytes: number;
}

interface Bucket {
  tokens: number;
  refilledMs: number;
  /** The tenant's rate when the bucket was last used. */
  rate: Rate;
}

/** A token bucket per tenant, with one token per byte. */
export class RateLimiter {
  readonly #clock: Clock;
  readonly #buckets = new Map<string, Bucket>();

  constructor(deps: { clock: Clock }) {
    this.#clock = deps.clock;
  }

  /**
   * Checks whether `sizeBytes` would pass now, without taking any tokens. Use it with an estimate
   * before any work is done.
   *
   * @throws {ResourceExhaustedError} if the rate is exceeded.
   */
  check(tenant: string, sizeBytes: number, rate: Rate): void {
    if (rate.ingestionRateMb === 0) return;
    const bucket = this.#refilled(tenant, rate);
    if (bucket.tokens < Math.min(sizeBytes, burstBytes(rate)))
      throw rateError(tenant, rate, { sizeBytes, indexBytes: 0, tokens: bucket.tokens });
  }

  /**
   * Takes tokens for `sizeBytes` and for the text that the index keeps, or none at all.
   *
   * @throws {ResourceExhaustedError} if the rate is exceeded.
   */
  take(tenant: string, sizeBytes: number, rate: Rate, indexedBytes = 0): void {
    if (rate.ingestionRateMb === 0) return;
    const bucket = this.#refilled(tenant, rate);
    const indexCost = INDEX_COST * indexedBytes;
    const indexBytes = Math.max(0, indexCost - MAX_DEBT_BYTES);
    const requiredBytes = sizeBytes + indexBytes;
    if (bucket.tokens < requiredBytes)
      throw rateError(tenant, rate, { sizeBytes: requiredBytes, indexBytes, tokens: bucket.tokens });
    bucket.tokens -= sizeBytes + indexCost;
  }

  /** Takes tokens even if there are too few, so that the tenant's next pushes have to wait. */
  overdraw(tenant: string, sizeBytes: number, rate: Rate): void {
    if (rate.ingestionRateMb > 0) this.#refilled(tenant, rate).tokens -= sizeBytes;
  }

  #refilled(tenant: string, rate: Rate): Bucket {
    const nowMs = this.#clock.monotonicMs();
    let bucket = this.#buckets.get(tenant);
    if (!bucket) {
      if (this.#buckets.size >= MAX_IDLE_BUCKETS) this.#removeFull(nowMs);
      this.#buckets.set(tenant, (bucket = { tokens: burstBytes(rate), refilledMs: nowMs, rate }));
    }
    bucket.tokens = tokensAt(nowMs, { ...bucket, rate });
    bucket.refilledMs = nowMs;
    bucket.rate = rate;
    return bucket;
  }

  /** A full bucket equals a new one, so nothing is lost by removing it. */
  #removeFull(nowMs: number): void {
    for (const [tenant, bucket] of this.#buckets)
      if (tokensAt(nowMs, bucket) >= burstBytes(bucket.rate)) this.#buckets.delete(tenant);
  }
}

function tokensAt(nowMs: number, { tokens, refilledMs, rate }: Bucket): number {
  const refill = ((nowMs - refilledMs) / 1000) * rate.ingestionRateMb * MIB;
  return Math.min(burstBytes(rate), tokens + refill);
}

function burstBytes({ ingestionBurstSizeMb, maxProfileSizeBytes }: Rate): number {
  return Math.max(ingestionBurstSizeMb * MIB, maxProfileSizeBytes);
}

/**
 * @param push - `indexBytes` is the part of `sizeBytes` caused by indexed text, `tokens` the number
 * of available tokens.
 */
function rateError(
  tenant: string,
  rate: Rate,
  push: { sizeBytes: number; indexBytes: number; tokens: number },
): ResourceExhaustedError {
  const { sizeBytes, indexBytes, tokens } = push;
  const missing = Math.min(sizeBytes, burstBytes(rate)) - tokens;
  const retryAfterMs = Math.max(1, Math.ceil((missing / (rate.ingestionRateMb * MIB)) * 1000));
  return new ResourceExhaustedError(
    `push rate limit (ingestion_rate_mb: ${rate.ingestionRateMb} MiB per second, ingestion_burst_size_mb: ` +
      `${(burstBytes(rate) / MIB).toFixed(1)} MiB) of tenant ${tenant} exceeded while adding ${(sizeBytes / MIB).toFixed(3)} MiB` +
      (indexBytes > 0
        ? `, including ${(indexBytes / MIB).toFixed(3)} MiB for names of services and profile types, which count eight times; move variable parts of names into labels, `
        : "; ") +
      `send less, or raise -distributor.ingestion-rate-limit-mb globally or in the overrides of this tenant`,
    { retryAfterMs },
  );
}
