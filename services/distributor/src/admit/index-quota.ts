/**
 * The metastore keeps the names of services and profile types in memory, and cannot reject them: by
 * the time it sees a segment, other tenants' profiles are in it too. So distributors enforce each
 * tenant's quota for that memory. Only the metastore knows what other distributors have added, and
 * what this one added before a restart, so we ask it about names that are new to us. To the bytes
 * that it reports, we add what we have admitted since.
 *
 * A service is called "overgrown" if the tenant is far beyond its quota, and the service keeps
 * combining its profile types in new ways. The names of such a service count as new.
 */
import { hash } from "node:crypto";
import { defaultIndexQuotaBytes, INDEX_BYTES } from "@hearth/block";
import { ThrottledError } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { type GetIndexUsageResponse, NamesState } from "@hearth/proto/hearth/metastore/v1";
import { scaledLimit, type Clock, deadline, ByteCache } from "@hearth/runtime";
import type { PreparedBatch } from "../prepare/batch.ts";

type Names = Pick<PreparedBatch, "serviceName" | "profileTypes">;

interface Sender {
  readonly tenant: string;
  readonly limits: Pick<TenantLimits, "maxIndexBytesPerTenant">;
}

/** Calls the metastore's `GetIndexUsage`. */
export type FetchIndexUsage = (
  request: { tenant: string; quotaBytes: bigint; names: { serviceName: string; profileTypes: string[] }[] },
  signal: AbortSignal,
) => Promise<Pick<GetIndexUsageResponse, "usedBytes" | "quotaBytes" | "states">>;

interface Usage {
  /** The bytes that the metastore reported at `syncedAtMs`, plus what has been admitted since. */
  usedBytes: number;
  syncedAtMs: number;
  /** The quota according to the metastore's last response. */
  quotaBytes: number | undefined;
  /** Until this time, the tenant's pushes don't ask about names that we know. */
  freshUntilMs: number;
}

/** The memory for the caches of names and of tenants, and that of one `Usage`. */
const NAMES_BYTES = 64 * 2 ** 20;
const TENANTS_BYTES = 16 * 2 ** 20;
const USAGE_BYTES = 100;
/** Names that nobody has pushed for this long are looked up again. */
const REMEMBERED_MS = 60 * 60_000;
/** After this time, what we have admitted is part of the bytes that the metastore reports. */
const IN_FLIGHT_MS = 60_000;
/** How often we refresh a tenant's usage while it pushes only known names. */
const FRESH_MS = 10_000;
/** Pushes must succeed without a metastore, so lookups time out fast, and pause after a failure. */
const TIMEOUT_MS = 1_000;
const PAUSE_MS = 10_000;
/** One lookup covers names up to this total size. Any further names count as new. */
const MAX_LOOKUP_BYTES = 32 * 2 ** 20;
/** Longer keys are hashed, to save memory and because V8 hashes very long strings badly. */
const MAX_KEY_LENGTH = 512;
const RETRY_AFTER_MS = 60_000;
const SETTING = "-validation.max-index-bytes-per-tenant";

/**
 * Rejects new services and profile types of a tenant whose part of the metastore's index is full.
 */
export class IndexQuota {
  readonly #clock: Clock;
  readonly #fetch: FetchIndexUsage | undefined;
  readonly #names = new ByteCache<"admitted" | "overgrown">(scaledLimit(NAMES_BYTES));
  readonly #tenants = new ByteCache<Usage>(scaledLimit(TENANTS_BYTES));
  #pausedUntilMs = -Infinity;

  constructor(deps: { clock: Clock; fetchIndexUsage?: FetchIndexUsage | undefined }) {
    this.#clock = deps.clock;
    this.#fetch = deps.fetchIndexUsage;
  }

  /**
   * Asks the metastore for what {@link admit} needs to know, if necessary. It never rejects.
   *
   * @returns undefined if there is nothing to wait for, which is the usual case.
   */
  lookUp(sender: Sender, batches: readonly Names[]): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    this.#names.expire(nowMs, REMEMBERED_MS);
    if (!this.#fetch || nowMs < this.#pausedUntilMs) return undefined;
    const usage = this.#usageOf(sender.tenant);
    const hasNew = batches.some((batch) => this.#names.get(keyOf(sender.tenant, batch)) !== "admitted");
    if (!hasNew && nowMs < usage.freshUntilMs) return undefined;
    usage.freshUntilMs = nowMs + FRESH_MS;
    const lookup = this.#fetchUsage(this.#fetch, sender, batches);
    return hasNew ? lookup : undefined;
  }

  /**
   * Admits the batches of a profile if all their new names fit. Otherwise, none are admitted.
   *
   * @param admitRest - checks any remaining limits. If it returns an error, nothing is counted.
   */
  admit(
    { tenant, limits }: Sender,
    batches: readonly Names[],
    admitRest: () => ThrottledError | undefined,
  ): ThrottledError | undefined {
    const newNames = new Map<string, number>();
    let isOvergrown = false;
    for (const batch of batches) {
      const key = keyOf(tenant, batch);
      const state = this.#names.get(key);
      if (state !== "admitted") newNames.set(key, bytesOf(batch));
      isOvergrown ||= state === "overgrown";
    }
    if (newNames.size === 0) return admitRest();
    const usage = this.#usageOf(tenant);
    const quotaBytes = limits.maxIndexBytesPerTenant || (usage.quotaBytes ?? defaultIndexQuotaBytes());
    const newBytes = [...newNames.values()].reduce((sum, bytes) => sum + bytes, 0);
    if (usage.usedBytes + newBytes > quotaBytes)
      return quotaError({ tenant, usedBytes: usage.usedBytes, newBytes, quotaBytes, isOvergrown });
    const rejection = admitRest();
    if (rejection) return rejection;
    usage.usedBytes += newBytes;
    for (const key of newNames.keys()) this.#names.set(key, "admitted", 0);
    return undefined;
  }

  async #fetchUsage(
    fetch: FetchIndexUsage,
    { tenant, limits }: Sender,
    batches: readonly Names[],
  ): Promise<void> {
    const distinct = new Map(batches.map((batch) => [keyOf(tenant, batch), batch]));
    let sizeBytes = 0;
    const requested = [...distinct].filter(([, batch]) => (sizeBytes += bytesOf(batch)) <= MAX_LOOKUP_BYTES);
    const names = requested.map(([, { serviceName, profileTypes }]) => ({
      serviceName,
      profileTypes: [...profileTypes],
    }));
    using limit = deadline(TIMEOUT_MS, this.#clock);
    const request = { tenant, quotaBytes: BigInt(limits.maxIndexBytesPerTenant), names };
    const response = await fetch(request, limit.signal).catch(() => undefined);
    const nowMs = this.#clock.monotonicMs();
    if (!response) {
      this.#pausedUntilMs = nowMs + PAUSE_MS;
      return;
    }
    const usage = this.#usageOf(tenant);
    const usedBytes = Number(response.usedBytes);
    if (nowMs - usage.syncedAtMs >= IN_FLIGHT_MS) Object.assign(usage, { usedBytes, syncedAtMs: nowMs });
    usage.usedBytes = Math.max(usage.usedBytes, usedBytes);
    usage.quotaBytes = Number(response.quotaBytes);
    // Over the quota, even a known service may be overgrown, so the next push asks again.
    if (usedBytes > usage.quotaBytes) usage.freshUntilMs = nowMs;
    for (const [position, [key]] of requested.entries()) {
      const state = response.states[position];
      if (state === NamesState.KNOWN) this.#names.set(key, "admitted", 0);
      else if (state === NamesState.OVERGROWN) this.#names.set(key, "overgrown", 0);
    }
  }

  #usageOf(tenant: string): Usage {
    const known = this.#tenants.get(tenant);
    if (known) return known;
    const usage = {
      usedBytes: 0,
      syncedAtMs: this.#clock.monotonicMs(),
      quotaBytes: undefined,
      freshUntilMs: 0,
    };
    this.#tenants.set(tenant, usage, USAGE_BYTES);
    return usage;
  }
}

function keyOf(tenant: string, { serviceName, profileTypes }: Names): string {
  let key = `${tenant} ${serviceName.length} ${serviceName}`;
  for (const type of profileTypes) key += `${type.length} ${type}`;
  return key.length > MAX_KEY_LENGTH ? hash("sha256", key, "base64") : key;
}

/** Assumes that none of the names is in the index yet. The metastore corrects that later. */
function bytesOf({ serviceName, profileTypes }: Names): number {
  const baseBytes = INDEX_BYTES.service(serviceName) + INDEX_BYTES.typeList(profileTypes.length);
  return profileTypes.reduce((sum, type) => sum + INDEX_BYTES.profileType(type), baseBytes);
}

function quotaError(
  facts: Record<"usedBytes" | "newBytes" | "quotaBytes", number> & { tenant: string; isOvergrown: boolean },
): ThrottledError {
  const { tenant, usedBytes, newBytes, quotaBytes, isOvergrown } = facts;
  const rejected = isOvergrown
    ? "a service whose list of profile types keeps changing"
    : "new services and profile types";
  return new ThrottledError(
    {
      reason: "series_limit",
      problem: `the tenant's part of the index is full, rejecting ${rejected}: used_bytes=${usedBytes} new_bytes=${newBytes} max_index_bytes_per_tenant=${quotaBytes} tenant=${tenant}`,
      setting: SETTING,
      remedy: `move variable parts of service_name and of profile types into labels, or raise ${SETTING} globally or in the overrides of this tenant`,
    },
    { retryAfterMs: RETRY_AFTER_MS },
  );
}
