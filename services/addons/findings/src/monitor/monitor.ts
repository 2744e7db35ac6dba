import type { HttpClient } from "@hearth/rpc/outbound";
import { TaskGroup } from "@hearth/runtime";
import type { SmallServiceDeps } from "@hearth/server/small-service";
import type { TenantStoreDeps } from "@hearth/tenant-store";

import type { Settings } from "./alert.ts";
import { Alertmanager } from "./alertmanager.ts";
import { Checker } from "./checker.ts";
import type { AlertSettings, FindingsSettings } from "../config.ts";
import { monitorMetrics } from "../metrics.ts";
import { Reporter, type Report } from "./reporter.ts";

export interface MonitorSettings extends FindingsSettings {
  readonly alerts: Pick<AlertSettings, "alertmanagerUrls"> & Settings;
}

export interface MonitorServiceDeps extends SmallServiceDeps, TenantStoreDeps {
  /** The client for all Alertmanagers. */
  readonly client: Pick<HttpClient, "send">;
}

/**
 * An alert lasts for this many check intervals, so that it survives a failed check or a restart.
 */
const ALERT_INTERVALS = 3;

/**
 * Checks services for regressions in the background, and reports the findings as alerts and a
 * metric. It does nothing if `changeCheckIntervalMs` is 0.
 */
export class MonitorService implements AsyncDisposable {
  readonly #settings: MonitorSettings;
  readonly #deps: MonitorServiceDeps;
  readonly #tasks: TaskGroup;

  constructor(settings: MonitorSettings, deps: MonitorServiceDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#tasks = new TaskGroup((task, error) =>
      deps.logger.error("background task failed", { task, error }),
    );
  }

  start(): void {
    const settings = this.#settings;
    const deps = { ...this.#deps, metrics: monitorMetrics(this.#deps.registry) };
    if (settings.changeCheckIntervalMs === 0) return;
    const lifetimeMs = ALERT_INTERVALS * settings.changeCheckIntervalMs;
    const alertmanagers = settings.alerts.alertmanagerUrls.map(
      (url) => new Alertmanager({ ...settings.alerts, url, lifetimeMs }, deps),
    );
    // Nothing waits for an Alertmanager, so a dead one delays neither the others nor the metric.
    const onReport = (report: Report): void => {
      for (const each of alertmanagers) this.#tasks.spawn("alerts", (stop) => each.update(report, stop));
    };
    const reporter = new Reporter(settings, { ...deps, onReport });
    const checker = new Checker(settings, { ...deps, onChecked: (tenant) => reporter.reread(tenant) });
    deps.tenantDeletions.register("changes", ({ tenant }) => reporter.forget(tenant));
    this.#tasks.spawn("reports", (stop) => reporter.run(stop));
    this.#tasks.spawn("checks", (stop) => checker.run(stop));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }
}
