import { commonTypeId } from "@hearth/labels/known-types";
import { createClient } from "@connectrpc/connect";
import { AnalysisService, type RefreshFindingsResponse, type ServiceFinding } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { deadline, throwIfAborted } from "@hearth/runtime";
import type { SmallServiceDeps } from "@hearth/server/small-service";
import { Caller } from "@hearth/tenancy";
import type { TenantStoreDeps } from "@hearth/tenant-store";

import type { FindingsSettings } from "../config.ts";
import { MAX_DELAY_MS } from "../checks/detection-schedule.ts";
import type { MonitorMetrics } from "../metrics.ts";

export interface MonitorDeps extends SmallServiceDeps, TenantStoreDeps {
  readonly metrics: MonitorMetrics;
}

/** A service without a recent release is examined for regressions in one of this many refreshes. */
const REFRESHES_PER_DETECTION = 24;
/**
 * A service with a regression is examined twice per `maxAgeMs` (a field of `RefreshFindings`), and
 * these examinations must be at most this far apart. Otherwise, `ListFindings` would assume that
 * the service no longer runs.
 */
const MAX_DETECTION_GAP_MS = 65 * 60_000;

/** The monitor's calls to the rest of Hearth. */
export class MonitorApi {
  readonly #settings: FindingsSettings;
  readonly #deps: MonitorDeps;

  constructor(settings: FindingsSettings, deps: MonitorDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** Runs `action` with a time limit. If it fails, logs and counts that, and returns undefined. */
  async attempt<T>(
    fields: { tenant?: string },
    action: (signal: AbortSignal) => Promise<T>,
    stop: AbortSignal,
  ): Promise<T | undefined> {
    using limit = deadline(this.#settings.queryTimeoutMs, this.#deps.clock, stop);
    try {
      return await action(limit.signal);
    } catch (error) {
      throwIfAborted(stop);
      this.#deps.metrics.changeChecks.inc({ result: "failure" });
      this.#deps.logger.warn("cannot check for slower releases and leaks", { ...fields, error });
      return undefined;
    }
  }

  /**
   * Returns for how long a tenant has certainly sent no profiles, which is 0 or less for an active
   * one. The response comes from the metastore, so it costs no request to the bucket.
   */
  async idleMs(tenant: string, signal: AbortSignal): Promise<number> {
    const querier = createClient(QuerierService, this.#deps.publicApi(Caller.forTenants([tenant])));
    const { newestProfileTime } = await querier.getProfileStats({}, { signal });
    return this.#deps.clock.nowMs() - Number(newestProfileTime) - MAX_DELAY_MS;
  }

  async refreshFindings(tenant: string, signal: AbortSignal): Promise<RefreshFindingsResponse> {
    const profileTypeIds = [...new Set(this.#settings.changeCheckProfileTypes.map(commonTypeId))];
    const intervalMs = this.#settings.changeCheckIntervalMs;
    const maxAgeMs = Math.ceil(
      Math.max(0, Math.min(REFRESHES_PER_DETECTION * intervalMs, 2 * (MAX_DETECTION_GAP_MS - intervalMs))),
    );
    const response = await this.#analysis(tenant).refreshFindings({ profileTypeIds, maxAgeMs }, { signal });
    // The query frontend logs why a check failed.
    this.#deps.metrics.changeChecks.inc({ result: response.failedChecks > 0 ? "failure" : "success" });
    return response;
  }

  /** Returns the regressions that still last, at most one for each service, type and version. */
  async lastingFindings(tenant: string, signal: AbortSignal): Promise<ServiceFinding[]> {
    const { findings } = await this.#analysis(tenant).listFindings({}, { signal });
    this.#deps.metrics.changeChecks.inc({ result: "success" });
    const types = this.#settings.changeCheckProfileTypes.map(commonTypeId);
    const lasting = findings.filter(
      ({ endMs, profileTypeId }) => endMs === 0 && (types.length === 0 || types.includes(profileTypeId)),
    );
    const groups = Map.groupBy(lasting, ({ serviceName, profileTypeId, release }) =>
      JSON.stringify([serviceName, profileTypeId, release?.version]),
    );
    // The newest finding comes first, but one that a user has accepted must not hide an open one.
    return [...groups.values()].map(
      (group) => group.find(({ finding }) => !finding?.acceptance) ?? group[0]!,
    );
  }

  #analysis(tenant: string) {
    return createClient(AnalysisService, this.#deps.publicApi(Caller.forTenants([tenant])));
  }
}
