import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { limitsSettings, type TenantLimits } from "@hearth/limits";
import { fixedLimits } from "@hearth/limits/testing";
import { ShardDemand } from "@hearth/placement";
import { encodeProfileColumns } from "@hearth/profile";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { buildProfileColumns, ManualClock } from "@hearth/testing";

import { followRulesUntil, PlacementRouter, type RulePollingDeps } from "./placement-router.ts";
import type { KnownWriter, SegmentWriterClient } from "./writer-client.ts";

const client = (): SegmentWriterClient => ({ push: () => Promise.reject(new Error("not called")) });
const cluster = (count: number): KnownWriter[] =>
  Array.from({ length: count }, (_, index) => ({
    id: `segment-writer-${index}`,
    address: `10.0.0.${index}:9095`,
    client: client(),
  }));

function routerOver(
  knownWriters: () => readonly KnownWriter[],
  changes: Partial<TenantLimits> = {},
): PlacementRouter {
  const limits = fixedLimits({ ...defaultsOf(limitsSettings), ...changes });
  return new PlacementRouter(knownWriters, { limits });
}

const TENANT = "acme";
const batches = Array.from({ length: 64 }, (_, index) => ({
  serviceName: "api",
  fingerprint: BigInt(index),
  minTimeMs: 1,
  columns: columnsWithId(index * 4),
}));

function columnsWithId(firstByte: number): Uint8Array {
  const columns = buildProfileColumns([{ labels: { service_name: "api" }, timeMs: 1, id: 1, samples: [] }]);
  columns.rows.profileId[0] = firstByte;
  return encodeProfileColumns(columns);
}

describe("PlacementRouter", () => {
  it("returns every writer once, starting with the shard's", () => {
    const writers = cluster(5);
    const router = routerOver(() => writers);
    const target = router.route(TENANT, batches[0]!);
    expect(new Set(target.writers)).toEqual(new Set(writers));
    expect(target.writers).toHaveLength(5);
    expect(router.route(TENANT, batches[0]!)).toEqual(target);
  });

  it("keeps a service in one shard, or spreads it over as many as the tenant has configured", () => {
    const writers = cluster(8);
    const shardsWith = (changes: Partial<TenantLimits>): number =>
      new Set(batches.map((batch) => routerOver(() => writers, changes).route(TENANT, batch).shard)).size;
    expect(shardsWith({})).toBe(1);
    expect(shardsWith({ placementDefaultDatasetShards: 3 })).toBe(3);
    expect(shardsWith({ placementDefaultDatasetShards: 8, placementTenantShards: 2 })).toBe(2);
  });

  it("gives a service its configured shards even if the cluster's load needs only one", () => {
    const writers = cluster(8);
    const router = routerOver(() => writers, { placementMinDatasetShards: 3 });
    router.setSchedule([], 0);
    expect(new Set(batches.map((batch) => router.route(TENANT, batch).shard))).toEqual(new Set([1, 2, 3]));
  });

  it("keeps the shard if its writer is down, and tries that writer last", () => {
    let down = "";
    const writers = cluster(3).map((writer) => ({ ...writer, isAvailable: () => writer.id !== down }));
    const router = routerOver(() => writers);
    const {
      shard,
      writers: [first, ...rest],
    } = router.route(TENANT, batches[0]!);
    down = first!.id;
    expect(router.route(TENANT, batches[0]!)).toEqual({ shard, writers: [...rest, first] });
  });

  it("follows a rule within the tenant's limit, and sends a retried push to the same shard", () => {
    const writers = cluster(8);
    const router = routerOver(() => writers, { placementMaxDatasetShards: 4 });
    router.setRules([{ tenant: TENANT, service: "api", shardCount: 6, isSkewed: true }]);
    const shards = (): number[] =>
      batches.map((batch) => router.route(TENANT, { ...batch, fingerprint: 1n }).shard);
    expect(new Set(shards()).size).toBe(4);
    expect(shards()).toEqual(shards());
  });

  it("keeps the snapshots of a series in one shard, even in a skewed service", () => {
    const writers = cluster(8);
    const router = routerOver(() => writers);
    router.setRules([{ tenant: TENANT, service: "api", shardCount: 6, isSkewed: true }]);
    const snapshots = batches.map((batch) => ({ ...batch, fingerprint: 1n, hasGauges: true }));
    expect(new Set(snapshots.map((batch) => router.route(TENANT, batch).shard)).size).toBe(1);
  });

  it("uses new writers, but ignores an empty list once writers are known", () => {
    let writers: readonly KnownWriter[] = [];
    const router = routerOver(() => writers);
    expect(() => router.route(TENANT, batches[0]!)).toThrow("no segment writer is known");
    writers = cluster(2);
    expect(router.route(TENANT, batches[0]!).writers).toHaveLength(2);
    writers = [];
    expect(router.route(TENANT, batches[0]!).writers).toHaveLength(2);
    writers = cluster(3);
    expect(router.route(TENANT, batches[0]!).writers).toHaveLength(3);
  });
});

describe("distributors that follow the metastore", () => {
  /** Runs two distributors for a minute, and returns how each then places 100 services. */
  async function placeAfter(perSecond: number, { isLeaderUp = true, savesUploads = true, ageMs = 0 } = {}) {
    const clock = new ManualClock();
    const leader = new ShardDemand();
    const poll: RulePollingDeps["poll"] = async (current) => {
      if (!isLeaderUp) throw new Error("down");
      const now = { monotonicMs: clock.monotonicMs(), unixMs: clock.nowMs() };
      return { rules: [], schedule: leader.report(current, now) };
    };
    const writers = cluster(6);
    const routers = [routerOver(() => writers), routerOver(() => writers)];
    const stop = new AbortController();
    const loops = routers.map((router) => {
      const deps = { router, poll, savesUploads, clock, registry: new MetricRegistry(), logger: noopLogger };
      return followRulesUntil(deps, 15_000, stop.signal).catch(() => {});
    });
    const route = (router: PlacementRouter, i: number) =>
      router.route(`tenant-${i % 7}`, {
        ...batches[0]!,
        serviceName: `service-${i}`,
        minTimeMs: clock.nowMs() - ageMs,
      });
    for (let second = 0; second < 60; second++) {
      for (let i = 0; i < perSecond; i++) route(routers[0]!, i);
      await clock.advance(1000);
    }
    stop.abort();
    await Promise.all(loops);
    return routers.map((router) => Array.from({ length: 100 }, (_, i) => route(router, i)));
  }

  it.each([
    { name: "put a light load of many tenants into one shard", perSecond: 5, want: 1 },
    { name: "spread a heavy load over all writers", perSecond: 300, want: 6 },
    { name: "use all writers if uploads are free", perSecond: 5, savesUploads: false, want: 6 },
  ])("$name, agree on it, and can fail over to any writer", async ({ perSecond, want, ...options }) => {
    const [busy = [], idle] = await placeAfter(perSecond, options);
    expect(new Set(busy.map(({ shard }) => shard)).size).toBe(want);
    expect(new Set(busy.map(({ writers }) => writers[0])).size).toBe(want);
    expect(new Set(busy.map(({ writers }) => new Set(writers).size))).toEqual(new Set([6]));
    expect(idle).toEqual(busy);
  });

  it.each([{ isLeaderUp: true }, { isLeaderUp: false }])(
    "keep a retried push in its shard when a burst has added shards (%o)",
    async (options) => {
      const light = await placeAfter(5, { ...options, ageMs: 60_000 });
      const heavy = await placeAfter(300, { ...options, ageMs: 60_000 });
      expect(heavy.flat().map(({ shard }) => shard)).toEqual(light.flat().map(({ shard }) => shard));
    },
  );

  it.each([
    { perSecond: 5, want: 1 },
    { perSecond: 300, want: 6 },
  ])("use $want shards for $perSecond profiles a second while it is down", async ({ perSecond, want }) => {
    const [busy = []] = await placeAfter(perSecond, { isLeaderUp: false });
    expect(new Set(busy.map(({ shard }) => shard)).size).toBe(want);
  });
});
