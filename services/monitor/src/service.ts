import { TaskGroup } from "@hearth/runtime";
import type { SmallServiceDeps } from "@hearth/tenant-config/small-service";

import { ChangeMonitor } from "./change-monitor.ts";
import type { MonitorSettings } from "./config.ts";
import { monitorMetrics } from "./metrics.ts";

/** Runs the change monitor in the background, unless its interval is 0. */
export class MonitorService implements AsyncDisposable {
  readonly #settings: MonitorSettings;
  readonly #deps: SmallServiceDeps;
  readonly #monitor: ChangeMonitor;
  readonly #tasks: TaskGroup;

  constructor(settings: MonitorSettings, deps: SmallServiceDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#monitor = new ChangeMonitor(settings, { ...deps, metrics: monitorMetrics(deps.registry) });
    this.#tasks = new TaskGroup((task, error) =>
      deps.logger.error("background task failed", { task, error }),
    );
  }

  start(): void {
    if (this.#settings.changeCheckIntervalMs === 0) return;
    this.#deps.tenantDeletions.register("changes", (deletion) => this.#monitor.forget(deletion));
    this.#tasks.spawn("change checks", (stop) => this.#monitor.run(stop));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }
}
