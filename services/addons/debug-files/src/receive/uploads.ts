import { InvalidArgumentError, ResourceExhaustedError, RETRY_AFTER_MS, shorten } from "@hearth/errors";
import type { LimitsSource } from "@hearth/limits";
import { normalizeBuildId, type BuildLocation } from "@hearth/object-store";
import { ResourcePool, TokenBuckets, type Clock, type TokenBucket } from "@hearth/runtime";
import { MAX_UPLOAD_MS, type DebugInfoStore } from "@hearth/tenant-store/debug-files";
import type { BinariesInUse } from "./binary-queue.ts";
import type { DebugInfoSettings } from "./config.ts";
import type { DebugInfoMetrics } from "./metrics.ts";

/** The dependencies that the RPC methods and the upload route share. */
export interface Uploads {
  readonly settings: DebugInfoSettings;
  readonly store: DebugInfoStore;
  readonly limits: UploadLimits;
  readonly inUse: BinariesInUse;
  readonly metrics: DebugInfoMetrics;
  readonly clock: Clock;
}

/**
 * The bytes that we charge for each request that creates objects. This charge makes the byte rate
 * limit also bound the number of objects.
 */
export const REQUEST_COST_BYTES = 256 << 10;

/** @throws {InvalidArgumentError} if `gnuBuildId` is malformed. */
export function buildOf(tenant: string, { gnuBuildId }: { readonly gnuBuildId: string }): BuildLocation {
  const buildId = normalizeBuildId(gnuBuildId);
  if (buildId !== undefined) return { tenant, buildId };
  throw new InvalidArgumentError(
    `invalid gnu_build_id "${shorten(gnuBuildId)}": expected 2 to 40 hexadecimal digits, as readelf -n shows them`,
  );
}

export function uploadTimeoutMs(settings: DebugInfoSettings): number {
  return Math.min(settings.uploadTimeoutMs || Infinity, MAX_UPLOAD_MS);
}

const MIB = 2 ** 20;

/**
 * Limits the rate and concurrency of uploads. Clients rarely announce a file's size, so we charge
 * the bytes to the tenant's rate limit as they arrive, even if that overdraws the limit. A new
 * upload may start only when the tenant's limit is no longer overdrawn.
 */
export class UploadLimits {
  readonly #limits: LimitsSource;
  readonly #rates: TokenBuckets;
  readonly #running: ResourcePool;

  constructor(maxConcurrent: number, deps: { readonly limits: LimitsSource; readonly clock: Clock }) {
    this.#running = new ResourcePool({ capacity: maxConcurrent, maxPerKey: Math.ceil(maxConcurrent / 2) });
    this.#limits = deps.limits;
    this.#rates = new TokenBuckets(deps.clock);
  }

  get runningCount(): number {
    return this.#running.total;
  }

  /** @throws {ResourceExhaustedError} if the tenant may not start an upload now. */
  check(tenant: string): void {
    if (!this.#running.fits(tenant, 1)) {
      throw new ResourceExhaustedError(
        `too many uploads at once: the limit is ${this.#running.capacity}, and half of that per tenant; retry, or raise -debug-info.max-concurrent-uploads`,
        { retryAfterMs: RETRY_AFTER_MS },
      );
    }
    const bucket = this.#bucketOf(tenant);
    if (bucket === undefined) return;
    const { ratePerSecond } = bucket.rate;
    const retryAfterMs = Math.ceil((-bucket.balance() / ratePerSecond) * 1000);
    if (retryAfterMs <= 0) return;
    throw new ResourceExhaustedError(
      `tenant ${tenant} exceeded its upload rate of ${ratePerSecond / MIB} MiB per second; retry in ${Math.ceil(retryAfterMs / 1000)} s, or raise -debug-info.upload-rate-mb`,
      { retryAfterMs },
    );
  }

  /** Like {@link check}, but also counts as a running upload until the result is disposed of. */
  admit(tenant: string): Disposable {
    this.check(tenant);
    this.#running.add(tenant, 1);
    return { [Symbol.dispose]: () => this.#running.add(tenant, -1) };
  }

  quotaBytes(tenant: string): number {
    return this.#limits.limitsFor(tenant).debugInfoQuotaBytes;
  }

  charge(tenant: string, sizeBytes: number): void {
    this.#bucketOf(tenant)?.take(sizeBytes);
  }

  #bucketOf(tenant: string): TokenBucket | undefined {
    const { debugInfoRateMb, debugInfoBurstSizeMb } = this.#limits.limitsFor(tenant);
    const rate = { ratePerSecond: debugInfoRateMb * MIB, burst: debugInfoBurstSizeMb * MIB };
    return debugInfoRateMb === 0 ? undefined : this.#rates.of(tenant, rate);
  }
}
