import type { MessageInitShape } from "@bufbuild/protobuf";
import type { DeletionInForce } from "@hearth/block/deletions";
import { defaultsOf } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { AnalysisService, type ServiceFindingSchema } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import type { HttpRequest } from "@hearth/rpc/outbound";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { Caller } from "@hearth/tenancy";
import { ManualClock, settled } from "@hearth/testing";

import { findingsSettings } from "../src/config.ts";
import { MonitorService, type MonitorSettings } from "../src/monitor/monitor.ts";

export type Found = Omit<MessageInitShape<typeof ServiceFindingSchema>, "$typeName">;

export const INTERVAL_MS = 5 * MINUTE_MS;
export const START_MS = new ManualClock().nowMs();

export function slower(serviceName: string, change = 0.3): Found {
  const finding = { verdict: "slower", change };
  return { serviceName, profileTypeId: "cpu", timeMs: START_MS, release: { version: "2.0" }, finding };
}

export class FakeTenant {
  findings: Found[] = [];
  /** The time of the last profile. By default, profiles keep arriving. */
  newestMs: number | undefined;
  deletedMs = 0;
  /** Each call of `RefreshFindings` completes one check, and takes `checkMs`. */
  dueChecks = 0;
  checkMs = 0;
  listMs = 0;
  isDown = false;
  /** Lists when `RefreshFindings` was called, in minutes after the start. */
  readonly refreshMinutes: number[] = [];
  /** The `maxAgeMs` of the last such call. */
  maxAgeMs: number | undefined;
  listCount = 0;
}

export interface Monitor extends AsyncDisposable {
  /** Returns the lines of a metric, without its name. */
  metric(name?: string): Promise<string[]>;
}

/** Real monitors around a fake query frontend, a bucket in memory, and a manual clock. */
export class Cluster implements AsyncDisposable {
  readonly clock = new ManualClock();
  readonly bucket = new MemoryObjectStore({ clock: this.clock });
  readonly tenants = new Map<string, FakeTenant>();
  bucketUseCount = 0;
  send: (request: HttpRequest, signal: AbortSignal) => Promise<string> = async () => "[]";
  readonly #random = seededRandom(1);
  readonly #listeners: ((deletion: DeletionInForce) => void)[] = [];
  readonly #monitors = new AsyncDisposableStack();

  add(name: string, fields: Partial<FakeTenant> = {}): FakeTenant {
    const tenant = Object.assign(new FakeTenant(), fields);
    this.tenants.set(name, tenant);
    return tenant;
  }

  start(settings: Partial<MonitorSettings> = {}): Monitor {
    const registry = new MetricRegistry();
    const alerts = { alertmanagerUrls: [], externalUrl: "", labels: [], includeWaiting: false };
    const service = new MonitorService(
      { ...defaultsOf(findingsSettings), queryTimeoutMs: MINUTE_MS, alerts, ...settings },
      {
        registry,
        clock: this.clock,
        random: this.#random,
        logger: noopLogger,
        client: { send: (request, signal) => this.send(request, signal) },
        publicApi: (caller) => this.#publicApi(caller),
        listTenants: async () => [...this.tenants.keys()],
        openObjectStore: async () => {
          this.bucketUseCount++;
          return this.bucket;
        },
        tenantDeletions: {
          tenantDeletedMs: async (tenant) => this.tenants.get(tenant)?.deletedMs ?? 0,
          register: (_, forget) => this.#listeners.push(forget),
        },
      },
    );
    this.#monitors.use(service).start();
    return {
      async metric(name = "service_change_ratio") {
        const lines = (await registry.expose()).body.split("\n");
        return lines.flatMap((line) =>
          line
            .split(`pyroscope_${name}{`)
            .slice(1)
            .map((rest) => `{${rest}`),
        );
      },
      [Symbol.asyncDispose]: () => service[Symbol.asyncDispose](),
    };
  }

  /** Tells the monitors that some of a tenant's profiles were deleted. */
  async forget(tenant: string): Promise<void> {
    const nowMs = this.clock.nowMs();
    for (const listener of this.#listeners)
      listener({ tenant, number: nowMs, matchers: [], startMs: 0, endMs: nowMs, requestedMs: nowMs });
    await settled();
  }

  deleteTenant(name: string): Promise<void> {
    this.add(name, { deletedMs: this.clock.nowMs() + 1 });
    return this.forget(name);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#monitors.disposeAsync();
  }

  #publicApi({ tenants }: Caller) {
    const { clock } = this;
    const tenant = this.tenants.get(tenants.join()) ?? Object.assign(new FakeTenant(), { newestMs: 0 });
    const stats = implement(QuerierService, {
      getProfileStats: () => ({ newestProfileTime: BigInt(tenant.newestMs ?? clock.nowMs()) }),
    });
    const analysis = implement(AnalysisService, {
      async refreshFindings({ maxAgeMs }) {
        tenant.maxAgeMs = maxAgeMs;
        if (tenant.isDown) throw new UnavailableError("down");
        tenant.refreshMinutes.push((clock.nowMs() - START_MS) / MINUTE_MS);
        if (tenant.dueChecks === 0) return {};
        await clock.sleep(tenant.checkMs);
        return { completedChecks: 1, pendingChecks: --tenant.dueChecks };
      },
      async listFindings() {
        if (tenant.isDown) throw new UnavailableError("down");
        tenant.listCount++;
        const { findings } = tenant;
        if (tenant.listMs > 0) await clock.sleep(tenant.listMs);
        return { findings };
      },
    });
    return inProcessTransport([stats, analysis], []);
  }
}
