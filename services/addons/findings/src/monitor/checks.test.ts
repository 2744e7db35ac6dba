import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it, jest } from "@jest/globals";

import { Cluster, INTERVAL_MS, slower, START_MS } from "../../test/cluster.ts";

describe("background checks", () => {
  it.each([
    { name: "one monitor", startMinutes: [0] },
    { name: "three monitors that start together", startMinutes: [0, 0, 0] },
    { name: "three monitors that start at different times", startMinutes: [0, 1, 3] },
  ])("run once per interval with $name", async ({ startMinutes }) => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme");
    for (let minute = 0; minute < 21; minute++) {
      for (const _ of startMinutes.filter((start) => start === minute)) cluster.start();
      await cluster.clock.advance(MINUTE_MS);
    }
    expect(tenant.refreshMinutes).toEqual([5, 10, 15, 20]);
  });

  it.each([
    { interval: 1, maxAge: 24 },
    { interval: 5, maxAge: 120 },
    { interval: 45, maxAge: 40 },
    { interval: 90, maxAge: 0 },
  ])(
    "give each service a turn within $maxAge minutes if they run every $interval",
    async ({ interval, maxAge }) => {
      await using cluster = new Cluster();
      const tenant = cluster.add("acme");
      cluster.start({ changeCheckIntervalMs: interval * MINUTE_MS });
      await cluster.clock.advance((interval + 0.5) * MINUTE_MS);
      expect(tenant.maxAgeMs).toBe(maxAge * MINUTE_MS);
    },
  );

  it("move to another monitor when their monitor stops", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme");
    const first = cluster.start();
    await cluster.clock.advance(2 * MINUTE_MS);
    cluster.start();
    await cluster.clock.advance(4 * MINUTE_MS);
    await first[Symbol.asyncDispose]();
    await cluster.clock.advance(12 * MINUTE_MS);
    expect(tenant.refreshMinutes).toEqual([5, 12, 17]);
  });

  it("are not held up by a claim that reaches far into the future", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme");
    cluster.start({ changeCheckIntervalMs: 60 * MINUTE_MS });
    await cluster.clock.advance(60 * MINUTE_MS);
    cluster.start();
    await cluster.clock.advance(INTERVAL_MS);
    expect(tenant.refreshMinutes).toEqual([60, 65]);
  });

  it("are not held up by another object in the folder, and leave only one lease there", async () => {
    await using cluster = new Cluster();
    const { signal } = new AbortController();
    const prefix = "tenants/acme/check-claims/";
    const tenant = cluster.add("acme");
    cluster.start();
    await cluster.clock.advance(4 * MINUTE_MS);
    await cluster.bucket.put(`${prefix}000000000007.json`, Buffer.from("{}"), {}, signal);
    await cluster.clock.advance(12 * MINUTE_MS);
    expect(tenant.refreshMinutes).toEqual([5, 10, 15]);
    expect(await Array.fromAsync(cluster.bucket.list(prefix, {}, signal))).toMatchObject([
      { key: `${prefix}3` },
    ]);
  });

  it("are not held up by a lease that was written with a wrong clock", async () => {
    await using cluster = new Cluster();
    const { signal } = new AbortController();
    const tenant = cluster.add("acme");
    const wrongClock = jest.spyOn(cluster.clock, "nowMs").mockReturnValue(START_MS + 600 * MINUTE_MS);
    await cluster.bucket.put("tenants/acme/check-claims/1", new Uint8Array(0), {}, signal);
    wrongClock.mockRestore();
    cluster.start();
    await cluster.clock.advance(INTERVAL_MS);
    expect(tenant.refreshMinutes).toEqual([5]);
  });

  it("lose their claim when the tenant is deleted", async () => {
    await using cluster = new Cluster();
    cluster.add("acme");
    cluster.start();
    await cluster.clock.advance(2 * MINUTE_MS);
    cluster.start();
    await cluster.clock.advance(4 * MINUTE_MS);
    await cluster.deleteTenant("acme");
    await cluster.clock.advance(2 * MINUTE_MS);
    expect(cluster.tenants.get("acme")?.refreshMinutes).toEqual([7]);
  });

  it("go on until nothing is pending, and take a tenth of the time", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { dueChecks: 3, checkMs: 6000 });
    cluster.start();
    await cluster.clock.advance(9 * MINUTE_MS);
    expect(tenant.refreshMinutes).toEqual([5, 6, 7]);
  });

  it("finish a backlog after the tenant's last profile", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { dueChecks: 5, checkMs: 6000, newestMs: cluster.clock.nowMs() });
    cluster.start();
    await cluster.clock.advance(3 * INTERVAL_MS);
    expect(tenant.dueChecks).toBe(0);
  });

  it("pause for at most one interval after a slow call", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", { dueChecks: 2, checkMs: 45_000 });
    cluster.start();
    await cluster.clock.advance(12 * MINUTE_MS);
    expect(tenant.refreshMinutes).toEqual([5, 10.75]);
  });

  it("give tenants equal time, however long their checks take", async () => {
    await using cluster = new Cluster();
    cluster.add("slow", { dueChecks: 100, checkMs: 24_000 });
    const quick = cluster.add("quick", { dueChecks: 4, checkMs: 6000 });
    cluster.start();
    await cluster.clock.advance(12.5 * MINUTE_MS);
    expect(quick.refreshMinutes).toEqual([9, 10, 11, 12]);
  });

  it("keep their claim during a backlog, and let other tenants take turns", async () => {
    await using cluster = new Cluster();
    const busy = cluster.add("busy", { dueChecks: 100, checkMs: 6000 });
    const calm = cluster.add("calm");
    cluster.start();
    await cluster.clock.advance(4.5 * MINUTE_MS);
    cluster.start();
    await cluster.clock.advance(15 * MINUTE_MS);
    expect(busy.refreshMinutes).toEqual(Array.from({ length: 15 }, (_, index) => 5 + index));
    expect(calm.refreshMinutes).toEqual([6, 10, 15]);
  });

  it("go on with the other tenants if one fails", async () => {
    await using cluster = new Cluster();
    cluster.add("broken", { isDown: true });
    const tenant = cluster.add("acme");
    cluster.start();
    await cluster.clock.advance(2 * INTERVAL_MS);
    expect(tenant.refreshMinutes).toEqual([5, 10]);
  });

  it("leave the bucket alone soon after the last profile", async () => {
    await using cluster = new Cluster();
    const tenant = cluster.add("acme", {
      newestMs: START_MS,
      findings: [{ ...slower("cart"), endMs: START_MS }],
    });
    cluster.start();
    await cluster.clock.advance(3 * INTERVAL_MS);
    const usage = () => [cluster.bucketUseCount, tenant.refreshMinutes.length, tenant.listCount];
    const before = usage();
    await cluster.clock.advance(120 * MINUTE_MS);
    expect(before).not.toContain(0);
    expect(usage()).toEqual(before);
  });

  it("are off if the interval is 0", async () => {
    await using cluster = new Cluster();
    cluster.start({ changeCheckIntervalMs: 0 });
    expect(cluster.clock.sleeperCount).toBe(0);
  });
});
