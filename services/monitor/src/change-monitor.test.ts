import type { MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import { AnalysisService, type ServiceChangesSchema } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { Caller } from "@hearth/tenancy";
import { ManualClock } from "@hearth/testing";

import { ChangeMonitor } from "./change-monitor.ts";
import { monitorSettings } from "./config.ts";
import { monitorMetrics } from "./metrics.ts";

type Changes = MessageInitShape<typeof ServiceChangesSchema>[];

const HOUR_MS = 3_600_000;
const { signal } = new AbortController();
const rising = (count: number): Changes =>
  Array.from({ length: count }, (_, n) => ({ serviceName: `service-${n}`, events: [{ totalChange: 0.5 }] }));

/** Creates a monitor whose public API reports `changes` for each tenant. */
function setUp(changes: Record<string, Changes>) {
  const clock = new ManualClock();
  const registry = new MetricRegistry();
  const newestProfileTime = BigInt(clock.nowMs());
  const api = { isDown: false, queryCount: 0 };
  const publicApi = ({ tenants }: Caller) => {
    const stats = implement(QuerierService, { getProfileStats: () => ({ newestProfileTime }) });
    const analysis = implement(AnalysisService, {
      listChanges({ maxServices }) {
        if (api.isDown) throw new UnavailableError("down");
        api.queryCount++;
        return { services: changes[tenants.join()]!.slice(0, maxServices || Infinity) };
      },
    });
    return inProcessTransport([stats, analysis], []);
  };
  const monitor = new ChangeMonitor(
    { ...defaultsOf(monitorSettings), changeCheckProfileTypes: ["cpu"], queryTimeoutMs: 1000 },
    {
      publicApi,
      clock,
      listTenants: async () => Object.keys(changes),
      metrics: monitorMetrics(registry),
      logger: noopLogger,
    },
  );
  const exported = async (name = "service_change_ratio"): Promise<string[]> =>
    (await registry.expose()).body.split("\n").filter((line) => line.startsWith(`pyroscope_${name}{`));
  const check = async (): Promise<string[]> => {
    await monitor.checkAll(signal);
    return exported();
  };
  return { monitor, api, clock, exported, check };
}

describe("ChangeMonitor", () => {
  it("exports the first event of each service under its tenant, unless the event is over", async () => {
    const { check } = setUp({
      acme: [
        {
          serviceName: "cart",
          events: [{ totalChange: 0.4, release: { version: "2.1" } }, { totalChange: 9 }],
        },
        { serviceName: "spike", events: [{ totalChange: 3, isOver: true }] },
        { serviceName: "steady" },
      ],
      other: [{ serviceName: "cart", events: [{ totalChange: -0.2 }] }],
    });
    expect(await check()).toEqual([
      'pyroscope_service_change_ratio{tenant="acme",service_name="cart",profile_type="cpu",version="2.1"} 0.4',
      'pyroscope_service_change_ratio{tenant="other",service_name="cart",profile_type="cpu",version=""} -0.2',
    ]);
  });

  it.each([
    { tenantCount: 1, want: 20 },
    { tenantCount: 51, want: 1000 },
  ])("exports at most $want series for $tenantCount tenants", async ({ tenantCount, want }) => {
    const tenants = Array.from({ length: tenantCount }, (_, n) => [`tenant-${n}`, rising(25)] as const);
    expect(await setUp(Object.fromEntries(tenants)).check()).toHaveLength(want);
  });

  it("stops exporting the changes of deleted profiles at once", async () => {
    const { monitor, clock, exported, check } = setUp({ acme: rising(2) });
    const nowMs = clock.nowMs();
    const deletion = { number: 1, matchers: [], startMs: 0, endMs: nowMs + 1, requestedMs: nowMs };
    await check();
    monitor.forget({ ...deletion, tenant: "other" });
    expect(await exported()).toHaveLength(2);
    monitor.forget({ ...deletion, tenant: "acme" });
    expect(await exported()).toEqual([]);
    expect(await check()).toHaveLength(2);
  });

  it("keeps the last result when a check fails, and counts the failure", async () => {
    const { api, exported, check } = setUp({ acme: rising(2) });
    await check();
    api.isDown = true;
    expect(await check()).toHaveLength(2);
    expect(await exported("query_frontend_change_checks_total")).toContain(
      'pyroscope_query_frontend_change_checks_total{result="failure"} 1',
    );
  });

  it("does not query an idle tenant, and drops its old result", async () => {
    const { api, clock, check } = setUp({ acme: rising(2) });
    await check();
    await clock.advance(2 * HOUR_MS);
    expect(await check()).toEqual([]);
    expect(api.queryCount).toBe(1);
  });
});
