import type { Logger, MetricRegistry } from "@hearth/telemetry";
import {
  StoredFindings,
  TenantAcceptances,
  type TenantDeletions,
  type TenantStoreDeps,
} from "@hearth/tenant-store";

import { CheckRunner } from "./checks/check-runner.ts";
import type { FindingsDeps } from "./checks/check-session.ts";
import type { FindingsSettings } from "./config.ts";
import { checkMetrics } from "./metrics.ts";
import { findingsHandlers } from "./rpc/findings-handlers.ts";

export interface FindingsServiceDeps extends TenantStoreDeps {
  readonly tenantDeletions: TenantDeletions;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Compares profiles, explains peaks, runs the checks for regressions and stores their results.
 * Dispose of it before the query frontend, because checks read through that.
 */
export class FindingsService implements AsyncDisposable {
  /** A query frontend serves these, and passes each request on as a `FindingsCall`. */
  readonly handlers: ReturnType<typeof findingsHandlers>;
  readonly #checks: CheckRunner;

  constructor(settings: FindingsSettings, deps: FindingsServiceDeps) {
    const store = new StoredFindings(deps);
    const checks = (this.#checks = new CheckRunner({ ...deps, store, metrics: checkMetrics(deps.registry) }));
    const findings: FindingsDeps = {
      ...deps,
      settings,
      store,
      checks,
      acceptances: new TenantAcceptances(deps),
    };
    this.handlers = findingsHandlers(findings);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#checks[Symbol.asyncDispose]();
  }
}
