import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { TenantLimits } from "@hearth/tenant-limits";
import type { IngestionQuota } from "../limits/ingestion-quota.ts";
import { RateLimiter } from "../limits/rate-limiter.ts";
import type { ProfileCounters } from "./profile-counters.ts";

const MIB = 2 ** 20;
/**
 * The batches prepared from a push may be this many times its size, plus one MiB, at no extra cost.
 * Any excess counts against the tenant's rate limit.
 */
const FREE_GROWTH = 10;

/** A request that delivers profiles, and the limits that apply to it. */
export interface Push {
  readonly tenant: string;
  readonly limits: TenantLimits;
  readonly profileCount: number;
  /**
   * When the request was received or, if it is a retry, when the first attempt was. Profiles
   * without a time get this one.
   */
  readonly receivedNanos: bigint;
}

/**
 * Admits or refuses a push by its size, and by the quota and rate of its tenant. This happens
 * twice, because the size of a body is only known once it is decompressed: first with an estimate,
 * before any work is done, then with the actual size.
 */
export class Admission {
  readonly #quota: IngestionQuota;
  readonly #rates: RateLimiter;
  readonly #counters: ProfileCounters;

  constructor(deps: { clock: Clock; counters: ProfileCounters; quota: IngestionQuota }) {
    this.#quota = deps.quota;
    this.#rates = new RateLimiter(deps);
    this.#counters = deps.counters;
  }

  /**
   * Refuses a push before any work is done for it. Does not count against the rate.
   *
   * @param size - `receivedBytes` is the size as received, `estimatedBytes` a guess at the
   * decompressed size.
   * @throws {InvalidArgumentError} if the request is too large.
   * @throws {ResourceExhaustedError} if the tenant is over its quota or rate.
   */
  checkEstimate(push: Push, size: { receivedBytes: number; estimatedBytes: number }): void {
    const { tenant, limits } = push;
    const { receivedBytes, estimatedBytes } = size;
    this.#checkSize(push, receivedBytes);
    this.#countRefusal("ingest_limit_reached", push, estimatedBytes, () =>
      this.#quota.check(tenant, limits.ingestionLimit),
    );
    this.#countRefusal("rate_limited", push, estimatedBytes, () =>
      this.#rates.check(tenant, estimatedBytes, limits),
    );
  }

  /**
   * Counts a push against the tenant's rate. The size limit of a request applies to the sum of its
   * profiles.
   *
   * @param size - `indexedBytes` is the text of service names and profile types. The metastore
   * keeps it in memory, so it costs more than bytes in object storage. `preparedBytes` is the
   * size of the batches, in which labels and symbols may be repeated many times.
   * @throws as {@link checkEstimate}.
   */
  charge(push: Push, size: { sizeBytes: number; indexedBytes: number; preparedBytes: number }): void {
    const { sizeBytes, indexedBytes, preparedBytes } = size;
    this.#checkSize(push, sizeBytes);
    const { tenant, limits } = push;
    this.#countRefusal("rate_limited", push, sizeBytes, () =>
      this.#rates.take(tenant, sizeBytes, limits, indexedBytes),
    );
    const excessBytes = preparedBytes - FREE_GROWTH * sizeBytes - MIB;
    if (excessBytes > 0) this.#rates.overdraw(tenant, excessBytes, limits);
  }

  #checkSize({ tenant, limits, profileCount }: Push, sizeBytes: number): void {
    const { ingestionBodyLimitMb } = limits;
    if (ingestionBodyLimitMb === 0 || sizeBytes <= ingestionBodyLimitMb * MIB) return;
    this.#counters.discarded("body_size_limit_exceeded", tenant, { profileCount, sizeBytes });
    throw new InvalidArgumentError(
      `request exceeds the limit of its tenant: size_bytes=${sizeBytes} ingestion_body_limit_mb=${ingestionBodyLimitMb} tenant=${tenant}; ` +
        "send smaller requests or raise the limit",
    );
  }

  #countRefusal(
    reason: string,
    { tenant, profileCount }: Push,
    sizeBytes: number,
    attempt: () => void,
  ): void {
    try {
      attempt();
    } catch (error) {
      if (error instanceof ResourceExhaustedError)
        this.#counters.discarded(reason, tenant, { profileCount, sizeBytes });
      throw error;
    }
  }
}
