import { RejectedError, ThrottledError } from "@hearth/errors";
import { MAX_GZIP_OVERHEAD_BYTES } from "@hearth/formats/pprof";
import type { TenantLimits } from "@hearth/limits";
import type { Clock } from "@hearth/runtime";
import { invalidRequest } from "../errors.ts";
import type { IngestionQuota } from "./ingestion-quota.ts";
import type { ProfileCounters } from "./profile-counters.ts";
import { isLarge, RateLimiter } from "./rate-limiter.ts";

const MIB = 2 ** 20;
/**
 * The factor by which a push may grow during preparation (re-encoding for segment writers) at no
 * extra cost to the tenant. If the prepared data exceeds `FREE_GROWTH * push size + 1 MiB`, the
 * excess counts against the tenant's rate limit.
 */
const FREE_GROWTH = 10;
/**
 * The extra cost of each byte in the names of services and profile types, beyond the free bytes.
 * The metastore keeps several copies of these names: in its log, in memory and in snapshots.
 */
const INDEX_COST = 8;
/** This is enough for the names of any real service and all of its types. */
const FREE_INDEXED_BYTES_PER_SERVICE = 1024;

/** A request that delivers profiles, and the limits that apply to it. */
export interface Push {
  readonly tenant: string;
  readonly limits: TenantLimits;
  readonly profileCount: number;
  /**
   * The time at which the request was first received, used as the default timestamp for its
   * profiles. A retry keeps the time of the original attempt.
   */
  readonly receivedNanos: bigint;
}

export interface PushSize {
  /** The decompressed size of the profiles and their labels. */
  readonly sizeBytes: number;
  /**
   * The size of the service and profile type names. These bytes cost more than other data, because
   * the metastore keeps the names in memory.
   */
  readonly indexedBytes: number;
  readonly serviceCount: number;
  /** The size as encoded for segment writers, where labels and symbols may repeat many times. */
  readonly preparedBytes: number;
}

/** @throws {RejectedError} if a push has no profiles, or more than `limit`. */
export function checkProfileCount(count: number, limit: number): void {
  if (count === 0) throw invalidRequest("no profiles received");
  if (count <= limit) return;
  throw new RejectedError({
    reason: "invalid_request",
    problem: `request has too many profiles: profiles=${count} limit=${limit} (-distributor.push.max-profiles)`,
    setting: "-distributor.push.max-profiles",
    remedy: "send them in several requests or raise the limit",
  });
}

/**
 * Admits or rejects a push based on its size and on the tenant's quota and rate limit. The true
 * size is not known until the body has been decompressed, so each push is checked twice: once with
 * an estimated size before any work is done, and again with the actual size.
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
   * Checks a push against the limits before any work is done on it. This check does not consume
   * rate limit tokens.
   *
   * @param size.receivedBytes - the size of the push as received.
   * @param size.estimatedBytes - the estimated size after decompression.
   * @throws {RejectedError} if the request is too large.
   * @throws {ThrottledError} if the tenant is over its quota or rate limit.
   */
  checkEstimate(push: Push, size: { receivedBytes: number; estimatedBytes: number }): void {
    const { tenant, limits } = push;
    const { receivedBytes, estimatedBytes } = size;
    this.#checkSize(push, receivedBytes);
    this.#countRejection(push, estimatedBytes, () => this.#quota.check(tenant, limits.ingestionLimit));
    this.#countRejection(push, estimatedBytes, () => this.#rates.check(tenant, estimatedBytes, limits));
  }

  /**
   * Charges a prepared push against the tenant's rate limit. Also checks the combined size of the
   * push's profiles against the request size limit.
   *
   * @throws the same errors as {@link checkEstimate}.
   */
  charge(push: Push, size: PushSize): void {
    this.#checkSize(push, size.sizeBytes);
    this.#take(push, size, size.sizeBytes);
  }

  /**
   * Charges a prepared recording (an uploaded file such as JFR) against the tenant's rate limit. An
   * agent's recording has many events that are never stored, so a small one costs no more than the
   * profiles extracted from it.
   *
   * @param sizeBytes - the decompressed size of the recording.
   * @throws {ThrottledError} if the tenant is over its rate limit.
   */
  chargeRecording(push: Push, sizeBytes: number, profiles: PushSize): void {
    const dataBytes = isLarge(sizeBytes, push.limits) ? sizeBytes : Math.min(sizeBytes, profiles.sizeBytes);
    this.#take(push, { ...profiles, sizeBytes }, dataBytes);
  }

  #take(push: Push, size: PushSize, dataBytes: number): void {
    const { sizeBytes } = size;
    const costBytes = dataBytes + surchargeOf(size);
    this.#countRejection(push, sizeBytes, () =>
      this.#rates.take(push.tenant, sizeBytes, push.limits, costBytes),
    );
  }

  #checkSize({ tenant, limits, profileCount }: Push, sizeBytes: number): void {
    const { ingestionBodyLimitMb } = limits;
    if (ingestionBodyLimitMb === 0 || sizeBytes <= ingestionBodyLimitMb * MIB) return;
    this.#counters.discarded("body_size_limit_exceeded", tenant, { profileCount, sizeBytes });
    throw new RejectedError({
      reason: "body_size_limit_exceeded",
      problem: `request exceeds the limit of its tenant: size_bytes=${sizeBytes} ingestion_body_limit_mb=${ingestionBodyLimitMb} tenant=${tenant}`,
      setting: "-distributor.ingestion-body-limit-mb",
      remedy: "send smaller requests or raise the limit",
    });
  }

  #countRejection({ tenant, profileCount }: Push, sizeBytes: number, attempt: () => void): void {
    try {
      attempt();
    } catch (error) {
      if (error instanceof ThrottledError)
        this.#counters.discarded(error.rejection.reason, tenant, { profileCount, sizeBytes });
      throw error;
    }
  }
}

/** Returns what a push costs besides its size. It is 0 unless the push is very unusual. */
function surchargeOf({ sizeBytes, preparedBytes, indexedBytes, serviceCount }: PushSize): number {
  const growthBytes = preparedBytes - FREE_GROWTH * sizeBytes - MIB;
  const nameBytes = indexedBytes - FREE_INDEXED_BYTES_PER_SERVICE * serviceCount;
  return Math.max(0, growthBytes) + INDEX_COST * Math.max(0, nameBytes);
}

/** A size limit for a request body as received, and the setting that it comes from. */
export interface BodyLimit {
  /** The limit, or 0 if there is none. */
  readonly bytes: number;
  /** The setting's YAML key. */
  readonly key: string;
  /** The setting's flag. */
  readonly setting: string;
}

export function bodyLimitOf({ ingestionBodyLimitMb }: TenantLimits): BodyLimit {
  return {
    bytes: ingestionBodyLimitMb * 2 ** 20,
    key: "ingestion_body_limit_mb",
    setting: "-distributor.ingestion-body-limit-mb",
  };
}

/**
 * Returns the limit for a multipart form with pprof. It leaves room for two profiles, because a
 * form may have both a `profile` and a `prev_profile` part.
 */
export function pprofFormLimitOf(limits: TenantLimits): BodyLimit {
  const body = bodyLimitOf(limits);
  const bytes = 2 * (limits.maxProfileSizeBytes + MAX_GZIP_OVERHEAD_BYTES);
  if (limits.maxProfileSizeBytes === 0 || (body.bytes > 0 && body.bytes <= bytes)) return body;
  return { bytes, key: "max_profile_size_bytes", setting: "-validation.max-profile-size-bytes" };
}
