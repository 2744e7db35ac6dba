import { createClient, type Transport } from "@connectrpc/connect";
import { mayCover, type DeletionInForce } from "@hearth/block/deletions";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { deadline, throwIfAborted } from "@hearth/runtime";
import { Caller } from "@hearth/tenancy";
import type { SmallServiceDeps } from "@hearth/tenant-config/small-service";

import type { MonitorSettings } from "./config.ts";
import type { MonitorMetrics } from "./metrics.ts";

export interface ChangeMonitorDeps extends Pick<
  SmallServiceDeps,
  "publicApi" | "listTenants" | "clock" | "logger"
> {
  readonly metrics: MonitorMetrics;
}

interface Sample {
  readonly labels: Record<"tenant" | "service_name" | "profile_type" | "version", string>;
  readonly value: number;
}

interface TenantCheck {
  readonly timeMs: number;
  readonly samples: readonly Sample[];
}

const MAX_SERIES_PER_TYPE = 20;
const MAX_SERIES = 1000;

/** After a check, the monitor pauses this many times as long as the check took. */
const PAUSE_FACTOR = 9;

/**
 * A tenant's last result is still exported for this long while its checks fail or are skipped, so
 * that a short outage does not reset alerts.
 */
const MAX_RESULT_AGE_MS = 60 * 60_000;

/**
 * A tenant is checked if its newest profile is younger than the check interval or than this
 * minimum. The minimum allows for profiles that arrive with a delay.
 */
const MIN_ACTIVE_MS = 2 * 60_000;

/** Exports the lasting changes of all tenants as a metric. */
export class ChangeMonitor {
  readonly #settings: MonitorSettings;
  readonly #deps: ChangeMonitorDeps;
  readonly #checks = new Map<string, TenantCheck>();
  /** The deletions that arrived during the current check, which may have read deleted profiles. */
  #missed: DeletionInForce[] = [];

  constructor(settings: MonitorSettings, deps: ChangeMonitorDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** Checks all tenants at the configured interval. Rejects when `stop` is aborted. */
  async run(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.sleep(this.#settings.changeCheckIntervalMs, stop);
      await this.checkAll(stop);
    }
  }

  async checkAll(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    const tenants = new Set((await this.#attempt({}, this.#deps.listTenants, stop)) ?? this.#checks.keys());
    for (const tenant of this.#checks.keys()) if (!tenants.has(tenant)) this.#checks.delete(tenant);
    for (const tenant of tenants) {
      const startMs = clock.monotonicMs();
      this.#missed = [];
      const check = await this.#attempt({ tenant }, (signal) => this.#check(tenant, signal), stop);
      if (check) this.#checks.set(tenant, check);
      else if (startMs - (this.#checks.get(tenant)?.timeMs ?? 0) > MAX_RESULT_AGE_MS)
        this.#checks.delete(tenant);
      for (const deletion of this.#missed) this.#drop(deletion);
      const pauseMs = PAUSE_FACTOR * (clock.monotonicMs() - startMs);
      if (pauseMs > 0) await clock.sleep(pauseMs, stop);
    }
    this.#export();
  }

  /** Stops exporting the changes that may stem from deleted profiles. */
  forget(deletion: DeletionInForce): void {
    this.#missed.push(deletion);
    if (this.#drop(deletion)) this.#export();
  }

  #drop(deletion: DeletionInForce): boolean {
    const check = this.#checks.get(deletion.tenant);
    if (!check) return false;
    const samples = check.samples.filter(({ labels }) => {
      const known = new Map([
        ["service_name", [labels.service_name]],
        ["__profile_type__", [labels.profile_type]],
      ]);
      return !mayCover(deletion, { startMs: 0, endMs: Infinity, valuesOf: (name) => known.get(name) });
    });
    this.#checks.set(deletion.tenant, { ...check, samples });
    return true;
  }

  async #attempt<T>(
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
      this.#deps.logger.warn("cannot check for lasting changes", { ...fields, error });
      return undefined;
    }
  }

  /**
   * Checks one tenant. Returns undefined if the tenant has no new profiles, so that an idle server
   * reads no blocks.
   */
  async #check(tenant: string, signal: AbortSignal): Promise<TenantCheck | undefined> {
    const { clock, publicApi } = this.#deps;
    const api = publicApi(Caller.forTenants([tenant]));
    const { newestProfileTime } = await createClient(QuerierService, api).getProfileStats({}, { signal });
    const ageMs = clock.nowMs() - Number(newestProfileTime);
    if (ageMs > Math.max(this.#settings.changeCheckIntervalMs, MIN_ACTIVE_MS)) return undefined;
    const samples = [];
    for (const profileTypeId of this.#settings.changeCheckProfileTypes)
      samples.push(...(await this.#samples(api, { tenant, profileTypeId }, signal)));
    this.#deps.metrics.changeChecks.inc({ result: "success" });
    return { timeMs: clock.monotonicMs(), samples };
  }

  async #samples(
    api: Transport,
    { tenant, profileTypeId }: { readonly tenant: string; readonly profileTypeId: string },
    signal: AbortSignal,
  ): Promise<Sample[]> {
    const request = { profileTypeId, maxServices: MAX_SERIES_PER_TYPE };
    const { services } = await createClient(AnalysisService, api).listChanges(request, { signal });
    return services.flatMap(({ serviceName, events: [event] }) => {
      if (!event || event.isOver) return [];
      const version = event.release?.version ?? "";
      return {
        labels: { tenant, service_name: serviceName, profile_type: profileTypeId, version },
        value: event.totalChange,
      };
    });
  }

  #export(): void {
    const { serviceChange } = this.#deps.metrics;
    const samples = [...this.#checks.values()]
      .flatMap((check) => check.samples)
      .sort((a, b) => b.value - a.value);
    serviceChange.reset();
    for (const { labels, value } of samples.slice(0, MAX_SERIES)) serviceChange.set(labels, value);
  }
}
