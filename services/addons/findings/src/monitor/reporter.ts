import type { ServiceFinding } from "@hearth/proto/hearth/v1";
import { childController, throwIfAborted } from "@hearth/runtime";

import type { FindingsSettings } from "../config.ts";
import { MonitorApi, type MonitorDeps } from "./monitor-api.ts";

/** The current findings (slower releases and leaks) of some tenants. */
export interface Report {
  readonly findings: ReadonlyMap<string, readonly ServiceFinding[]>;
  /** All tenants that have profiles, if they were listed. Any other tenant has no findings. */
  readonly allTenants?: ReadonlySet<string>;
}

export interface ReporterDeps extends MonitorDeps {
  readonly onReport: (report: Report) => void;
}

interface TenantFindings {
  readonly findings: readonly ServiceFinding[];
  /** When the findings were last known to be current, on the monotonic clock. */
  readonly confirmedMs: number;
  /** Whether the findings cannot change until the tenant sends profiles again. */
  isFinal: boolean;
}

const MAX_SERIES_PER_TENANT = 100;
const MAX_SERIES = 1000;
/**
 * Findings are kept for this long if a tenant sends no profiles, or its findings cannot be read, so
 * that a short outage does not reset alerts.
 */
const GRACE_MS = 60 * 60_000;
/** The first report comes after this part of the interval, to shorten the gap after a restart. */
const FIRST_DELAY = 0.2;

/**
 * Reads the stored findings of all tenants once per interval, exports them as a metric, and passes
 * them to `onReport`. Every process that monitors findings does this, whichever ran the checks.
 */
export class Reporter {
  readonly #intervalMs: number;
  readonly #deps: ReporterDeps;
  readonly #api: MonitorApi;
  readonly #byTenant = new Map<string, TenantFindings>();
  /** The tenants whose findings may have changed since we last began to read them. */
  readonly #outdated = new Set<string>();
  /** The tenant that is being read, unless a deletion has outdated that read. */
  #tenantBeingRead: string | undefined;
  #wake: (() => void) | undefined;

  constructor(settings: FindingsSettings, deps: ReporterDeps) {
    this.#intervalMs = settings.changeCheckIntervalMs;
    this.#deps = deps;
    this.#api = new MonitorApi(settings, deps);
  }

  /** Rejects when `stop` is aborted. */
  async run(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    for (let nextRoundMs = clock.monotonicMs() + FIRST_DELAY * this.#intervalMs; ;) {
      const isWoken = this.#outdated.size > 0 || (await this.#sleepUntil(nextRoundMs, stop));
      if (isWoken && clock.monotonicMs() < nextRoundMs) {
        this.#deps.onReport({ findings: await this.#readAll([...this.#outdated], stop) });
      } else {
        nextRoundMs = clock.monotonicMs() + this.#intervalMs;
        await this.#reportAll(stop);
      }
      this.#export();
    }
  }

  /** Reads a tenant's findings again without waiting for the next round. */
  reread(tenant: string): void {
    this.#outdated.add(tenant);
    this.#wake?.();
  }

  /** Drops a tenant's findings, because they may stem from deleted profiles, and reads the rest. */
  forget(tenant: string): void {
    if (this.#tenantBeingRead === tenant) this.#tenantBeingRead = undefined;
    if (this.#byTenant.delete(tenant)) this.#export();
    this.reread(tenant);
  }

  /** Returns true if `reread` ended the sleep early. */
  async #sleepUntil(timeMs: number, stop: AbortSignal): Promise<boolean> {
    const { clock } = this.#deps;
    using sleep = childController(stop);
    this.#wake = () => sleep.abort();
    await clock.sleep(Math.max(0, timeMs - clock.monotonicMs()), sleep.signal).catch(() => {});
    throwIfAborted(stop);
    return sleep.signal.aborted;
  }

  async #reportAll(stop: AbortSignal): Promise<void> {
    const { clock, listTenants, onReport } = this.#deps;
    const listed = await this.#api.attempt({}, listTenants, stop);
    const allTenants = listed && new Set(listed);
    const findings = await this.#readAll(listed ?? [], stop);
    for (const [tenant, { confirmedMs }] of this.#byTenant) {
      const isTooOld = !findings.has(tenant) && clock.monotonicMs() - confirmedMs > GRACE_MS;
      if (isTooOld || allTenants?.has(tenant) === false) this.#byTenant.delete(tenant);
    }
    onReport({ findings, ...(allTenants && { allTenants }) });
  }

  /** The result leaves out the tenants that could not be read. */
  async #readAll(tenants: readonly string[], stop: AbortSignal): Promise<Report["findings"]> {
    const current = new Set<string>();
    for (const tenant of tenants) {
      const last = this.#byTenant.get(tenant);
      if (this.#outdated.delete(tenant) && last) last.isFinal = false;
      this.#tenantBeingRead = tenant;
      const result = await this.#api.attempt({ tenant }, (signal) => this.#read(tenant, signal), stop);
      if (result === undefined || this.#tenantBeingRead !== tenant) continue;
      this.#byTenant.set(tenant, { ...result, confirmedMs: this.#deps.clock.monotonicMs() });
      current.add(tenant);
    }
    // A deletion may have removed an entry while later tenants were read.
    const entries = [...this.#byTenant].filter(([tenant]) => current.has(tenant));
    return new Map(entries.map(([tenant, { findings }]) => [tenant, findings]));
  }

  async #read(tenant: string, signal: AbortSignal): Promise<Omit<TenantFindings, "confirmedMs">> {
    const idleMs = await this.#api.idleMs(tenant, signal);
    if (idleMs > Math.max(GRACE_MS, 2 * this.#intervalMs)) return { findings: [], isFinal: false };
    // Checks end one interval after a tenant's last profile. Once we have read their results, we
    // need not ask the bucket again, unless there is a finding: a user may still accept it as an
    // expected cost, or withdraw that acceptance.
    const last = this.#byTenant.get(tenant);
    if (last?.isFinal && idleMs > 2 * this.#intervalMs) return last;
    const findings = await this.#api.lastingFindings(tenant, signal);
    return { findings, isFinal: findings.length === 0 && idleMs > this.#intervalMs };
  }

  #export(): void {
    const largestFirst = (a: { value: number }, b: { value: number }): number => b.value - a.value;
    const samples = [...this.#byTenant].flatMap(([tenant, { findings }]) =>
      findings
        .filter(({ finding }) => !finding?.acceptance)
        .map(({ serviceName, profileTypeId, release, finding }) => ({
          labels: {
            tenant,
            service_name: serviceName,
            profile_type: profileTypeId,
            version: release?.version ?? "",
          },
          value: finding?.change ?? 0,
        }))
        .sort(largestFirst)
        .slice(0, MAX_SERIES_PER_TENANT),
    );
    const { serviceChange } = this.#deps.metrics;
    serviceChange.reset();
    for (const { labels, value } of samples.sort(largestFirst).slice(0, MAX_SERIES))
      serviceChange.set(labels, value);
  }
}
