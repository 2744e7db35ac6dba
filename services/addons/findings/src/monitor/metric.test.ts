import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { Cluster, INTERVAL_MS, slower, START_MS } from "../../test/cluster.ts";

const many = (count: number) => Array.from({ length: count }, (_, n) => slower(`service-${n}`, n));

describe("pyroscope_service_change_ratio", () => {
  it("has the headline number of each lasting finding, in every monitor", async () => {
    await using cluster = new Cluster();
    const leak = { ...slower("cart"), profileTypeId: "heap", finding: { verdict: "leak", change: 2 } };
    const undone = { ...slower("search"), endMs: START_MS + 1 };
    cluster.add("acme", { findings: [slower("cart", 0.4), slower("cart", 9), leak, undone] });
    cluster.add("other", { findings: [{ ...slower("cart", 0.2), release: undefined }] });
    const monitors = [cluster.start(), cluster.start()];
    await cluster.clock.advance(MINUTE_MS);
    const want = [
      '{tenant="acme",service_name="cart",profile_type="heap",version="2.0"} 2',
      '{tenant="acme",service_name="cart",profile_type="cpu",version="2.0"} 0.4',
      '{tenant="other",service_name="cart",profile_type="cpu",version=""} 0.2',
    ];
    expect(await Promise.all(monitors.map((monitor) => monitor.metric()))).toEqual([want, want]);
  });

  it.each([
    { name: "an active tenant", newestMs: undefined },
    { name: "a tenant that has stopped sending", newestMs: START_MS },
  ])("leaves out a finding of $name while it is accepted", async ({ newestMs }) => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { newestMs, findings: [slower("cart")] });
    const monitor = cluster.start();
    await cluster.clock.advance(4 * INTERVAL_MS);
    const counts = [];
    for (const acceptance of [{ note: "intended" }, undefined]) {
      tenant.findings = [{ ...slower("cart"), finding: { verdict: "slower", acceptance } }];
      await cluster.clock.advance(INTERVAL_MS);
      counts.push((await monitor.metric()).length);
    }
    expect(counts).toEqual([0, 1]);
  });

  it("has only the profile types that the operator chose", async () => {
    await using cluster = new Cluster();
    cluster.add("acme", { findings: [slower("cart"), { ...slower("cart"), profileTypeId: "heap" }] });
    const monitor = cluster.start({ changeCheckProfileTypes: ["heap"] });
    await cluster.clock.advance(MINUTE_MS);
    expect(await monitor.metric()).toEqual([expect.stringContaining("heap")]);
  });

  it("shows the result of a check as soon as the check has ended", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme");
    const monitor = cluster.start();
    await cluster.clock.advance(INTERVAL_MS - 1);
    tenant.findings = [slower("cart")];
    await cluster.clock.advance(1);
    expect(await monitor.metric()).toHaveLength(1);
  });

  it.each([
    { tenantCount: 1, want: 100 },
    { tenantCount: 11, want: 1000 },
  ])("has the largest $want series of $tenantCount tenants", async ({ tenantCount, want }) => {
    await using cluster = new Cluster();
    for (let n = 0; n < tenantCount; n++) cluster.add(`tenant-${n}`, { findings: many(120) });
    const monitor = cluster.start();
    await cluster.clock.advance(MINUTE_MS);
    const series = await monitor.metric();
    expect(series).toHaveLength(want);
    expect(series[0]).toContain("service-119");
  });

  it("drops deleted findings at once, even if the others cannot be read", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { findings: many(2) });
    cluster.add("other", { findings: many(1) });
    const monitor = cluster.start();
    await cluster.clock.advance(MINUTE_MS);
    tenant.findings = many(1);
    await cluster.forget("acme");
    expect(await monitor.metric()).toHaveLength(2);
    tenant.isDown = true;
    await cluster.forget("acme");
    expect(await monitor.metric()).toEqual([expect.stringContaining("other")]);
  });

  it("ignores findings that were deleted while they were being read", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { findings: many(2), listMs: 1000 });
    const monitor = cluster.start();
    await cluster.clock.advance(MINUTE_MS + 500);
    tenant.findings = many(1);
    await cluster.forget("acme");
    await cluster.clock.advance(600);
    expect(await monitor.metric()).toEqual([]);
    await cluster.clock.advance(1000);
    expect(await monitor.metric()).toHaveLength(1);
  });

  it.each([
    { name: "the findings cannot be read", change: { isDown: true } },
    { name: "no profiles arrive", change: { newestMs: START_MS } },
  ])("lasts for an hour while $name", async ({ change }) => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { findings: many(1) });
    const monitor = cluster.start();
    await cluster.clock.advance(MINUTE_MS);
    Object.assign(tenant, change);
    await cluster.clock.advance(55 * MINUTE_MS);
    expect(await monitor.metric()).toHaveLength(1);
    await cluster.clock.advance(15 * MINUTE_MS);
    expect(await monitor.metric()).toEqual([]);
  });

  it("comes with a count of failures", async () => {
    await using cluster = new Cluster();
    cluster.add("acme", { isDown: true });
    const monitor = cluster.start();
    await cluster.clock.advance(MINUTE_MS);
    expect(await monitor.metric("query_frontend_change_checks_total")).toEqual(['{result="failure"} 1']);
  });
});
