import { Lease, listObjects, tenantFolderPrefix } from "@hearth/object-store";
import { FairQueue } from "@hearth/runtime";

import type { FindingsSettings } from "../config.ts";
import { MonitorApi, type MonitorDeps } from "./monitor-api.ts";

/**
 * After a call, the checker pauses this many times as long as the call took, but at most for one
 * interval, so that a call that hangs does not stop all checks for long.
 */
const PAUSE_FACTOR = 9;

export interface CheckerDeps extends MonitorDeps {
  /** Called when a tenant's stored findings (slower releases and leaks) may have changed. */
  readonly onChecked: (tenant: string) => void;
}

/**
 * Has the query frontends check each tenant for regressions, once per interval. Of the checkers in
 * a cluster, only the one that holds a lease on the tenant, stored in the bucket, does so.
 */
export class Checker {
  readonly #intervalMs: number;
  readonly #deps: CheckerDeps;
  readonly #api: MonitorApi;
  /**
   * For each tenant, the start of the last refresh (a call that runs its due checks) that left no
   * work undone, on the monotonic clock.
   */
  readonly #upToDateMs = new Map<string, number>();
  /** A tenant that is new to us has work to do if it has sent profiles since this time. */
  readonly #startMs: number;
  /** The key of the last lease that we took on each tenant. */
  readonly #leaseKeys = new Map<string, string>();

  constructor(settings: FindingsSettings, deps: CheckerDeps) {
    this.#intervalMs = settings.changeCheckIntervalMs;
    this.#deps = deps;
    this.#startMs = deps.clock.monotonicMs();
    this.#api = new MonitorApi(settings, deps);
  }

  /** Rejects when `stop` is aborted. */
  async run(stop: AbortSignal): Promise<void> {
    const { clock, listTenants } = this.#deps;
    // Tenants get equal time, so that the backlog of one does not hold up the others.
    const queue = new FairQueue<{ readonly fairnessKey: string }>();
    for (let nextRoundMs = clock.monotonicMs() + this.#intervalMs; ;) {
      if (queue.isEmpty) await clock.sleep(Math.max(0, nextRoundMs - clock.monotonicMs()), stop);
      if (queue.isEmpty || clock.monotonicMs() >= nextRoundMs) {
        nextRoundMs = clock.monotonicMs() + this.#intervalMs;
        const tenants = await this.#api.attempt({}, listTenants, stop);
        for (const tenant of tenants ?? []) if (!queue.has(tenant)) queue.add({ fairnessKey: tenant });
        for (const known of this.#upToDateMs.keys())
          if (tenants && !queue.has(known)) this.#upToDateMs.delete(known);
      }
      const next = queue.take();
      if (next === undefined) continue;
      const startMs = clock.monotonicMs();
      if (await this.#refreshOnce(next.fairnessKey, stop)) queue.add(next);
      queue.charge(next.fairnessKey, clock.monotonicMs() - startMs);
    }
  }

  /** Returns whether the tenant needs another refresh in this interval. */
  async #refreshOnce(tenant: string, stop: AbortSignal): Promise<boolean> {
    const { clock, onChecked } = this.#deps;
    const isOurs = await this.#api.attempt({ tenant }, (signal) => this.#isOurs(tenant, signal), stop);
    const startMs = clock.monotonicMs();
    if (isOurs === false) this.#upToDateMs.set(tenant, startMs);
    if (!isOurs) return false;
    const refresh = (signal: AbortSignal) => this.#api.refreshFindings(tenant, signal);
    const counts = await this.#api.attempt({ tenant }, refresh, stop);
    if (counts?.pendingChecks === 0 && counts.failedChecks === 0) this.#upToDateMs.set(tenant, startMs);
    // Findings can change even if no check was due, as when a rollback ends a regression.
    if (counts) onChecked(tenant);
    await clock.sleep(Math.min(PAUSE_FACTOR * (clock.monotonicMs() - startMs), this.#intervalMs), stop);
    // Without progress, another call would only repeat this one.
    return counts !== undefined && counts.pendingChecks > 0 && counts.completedChecks > 0;
  }

  /**
   * Returns whether the tenant has new profiles and we hold its lease. Without new profiles we take
   * no lease, so an idle server leaves the bucket alone.
   */
  async #isOurs(tenant: string, signal: AbortSignal): Promise<boolean> {
    const idleMs = await this.#api.idleMs(tenant, signal);
    const isActive =
      idleMs <= this.#deps.clock.monotonicMs() - (this.#upToDateMs.get(tenant) ?? this.#startMs);
    if (isActive && (await this.#claim(tenant, signal))) return true;
    this.#leaseKeys.delete(tenant);
    return false;
  }

  /** Takes or extends the lease on a tenant. It lasts for one interval, and is never released. */
  async #claim(tenant: string, signal: AbortSignal): Promise<boolean> {
    const bucket = await this.#deps.openObjectStore();
    const prefix = tenantFolderPrefix(tenant, "check-claims");
    const deletedMs = await this.#deps.tenantDeletions.tenantDeletedMs(tenant, signal);
    const listed = await listObjects(bucket, prefix, signal);
    const lease = new Lease(bucket, prefix, listed);
    const nowMs = this.#deps.clock.nowMs();
    const isOurs = lease.holders.at(-1)?.key === this.#leaseKeys.get(tenant);
    // We renew our own lease after half an interval, and take over that of another after a whole.
    const expiredMs = Math.max(deletedMs, nowMs - this.#intervalMs / (isOurs ? 2 : 1));
    // A lease from far in the future was written with a wrong clock.
    if (lease.isRenewedAfter(expiredMs) && !lease.isRenewedAfter(nowMs + this.#intervalMs)) return isOurs;
    // Unlike a renewal, this fails if another checker is taking over at the same moment.
    if (!(await lease.take(signal))) return false;
    this.#leaseKeys.set(tenant, lease.key);
    // The next claim retries any removal that fails.
    await Promise.allSettled(listed.map(({ key }) => bucket.delete(key, signal)));
    return true;
  }
}
