import type { FindingsHandlers } from "@hearth/findings/service-contract";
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
import { acceptRelease, listAcceptances, undoAcceptance } from "./rpc/acceptances.ts";
import { listChanges } from "./rpc/list-changes.ts";
import { listFindings } from "./rpc/list-findings.ts";
import { refreshFindings } from "./rpc/refresh-findings.ts";

export interface FindingsServiceDeps extends TenantStoreDeps {
  readonly tenantDeletions: TenantDeletions;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Runs the checks for regressions that requests need, and stores their results. Dispose of it
 * before the query frontend, because checks read through that.
 */
export class FindingsService implements AsyncDisposable {
  readonly handlers: FindingsHandlers;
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
    this.handlers = {
      listChanges: (request, format, call) => listChanges(findings, request, format, call),
      listFindings: (call) => listFindings(findings, call),
      refreshFindings: (request, call) => refreshFindings(findings, request, call),
      acceptRelease: (request, call) => acceptRelease(findings, request, call),
      undoAcceptance: (release, call) => undoAcceptance(findings, release, call),
      listAcceptances: (call) => listAcceptances(findings, call),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#checks[Symbol.asyncDispose]();
  }
}
