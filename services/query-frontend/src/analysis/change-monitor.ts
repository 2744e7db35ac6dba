import type { ChangeReport } from "@hearth/analysis";
import { mayCover, type DeletionInForce } from "@hearth/block/deletions";
import { deadline, throwIfAborted } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { AnswerWarnings } from "../answer-warnings.ts";
import type { QueryFrontendSettings } from "../config.ts";
import type { QueryFrontendMetrics } from "../metrics.ts";
import type { QueryFrontend } from "../query-frontend.ts";
import { fetchChangesTask } from "./changes-task.ts";

export interface ChangeMonitorDeps {
  readonly frontend: QueryFrontend;
  readonly listTenants: (signal: AbortSignal) => Promise<readonly string[]>;
  readonly metrics: QueryFrontendMetrics;
  readonly logger: Logger;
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
  readonly #settings: QueryFrontendSettings;
  readonly #deps: ChangeMonitorDeps;
  readonly #checks = new Map<string, TenantCheck>();
  /** The deletions that arrived during the current check, which may have read deleted profiles. */
  #missed: DeletionInForce[] = [];

  constructor(settings: QueryFrontendSettings, deps: ChangeMonitorDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** Checks all tenants at the configured interval. Rejects when `stop` is aborted. */
  async run(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.frontend.clock.sleep(this.#settings.changeCheckIntervalMs, stop);
      await this.checkAll(stop);
    }
  }

  async checkAll(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps.frontend;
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
    using limit = deadline(this.#settings.queryTimeoutMs, this.#deps.frontend.clock, stop);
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
    const { clock, metadata } = this.#deps.frontend;
    const { newestProfileTimeMs } = await metadata.getTenant({ tenant }, signal);
    const ageMs = clock.nowMs() - Number(newestProfileTimeMs);
    if (ageMs > Math.max(this.#settings.changeCheckIntervalMs, MIN_ACTIVE_MS)) return undefined;
    const samples = [];
    for (const type of this.#settings.changeCheckProfileTypes)
      samples.push(...(await this.#samples(tenant, type, signal)));
    this.#deps.metrics.changeChecks.inc({ result: "success" });
    return { timeMs: clock.monotonicMs(), samples };
  }

  async #samples(tenant: string, profileTypeId: string, signal: AbortSignal): Promise<Sample[]> {
    const { frontend } = this.#deps;
    const call = { tenants: [tenant], signal, warnings: new AnswerWarnings() };
    const task = await fetchChangesTask(frontend, { profileTypeId, maxServices: MAX_SERIES_PER_TYPE }, call);
    const json = await frontend.merger.analysis(task, "json", call);
    const { services } = JSON.parse(new TextDecoder().decode(json)) as ChangeReport;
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
