import { describe, expect, it } from "@jest/globals";
import { NamesState } from "@hearth/proto/hearth/metastore/v1";
import { ManualClock } from "@hearth/testing";
import { type FetchIndexUsage, IndexQuota } from "./index-quota.ts";
import { NOW_MS, pushedCpu, testBench } from "../../test/support/fakes.ts";

/** Two services with one type fit into this. */
const QUOTA_BYTES = 4000;
const FULL = "part of the index is full";

function setUp() {
  const clock = new ManualClock(NOW_MS);
  const metastore = { usedBytes: 0, states: new Map<string, NamesState>(), isDown: false, callCount: 0 };
  const fetchIndexUsage: FetchIndexUsage = async ({ names }) => {
    metastore.callCount++;
    if (metastore.isDown) throw new Error("down");
    const states = names.map(({ serviceName }) => metastore.states.get(serviceName) ?? NamesState.NEW);
    return { usedBytes: BigInt(metastore.usedBytes), quotaBytes: BigInt(QUOTA_BYTES), states };
  };
  const quota = new IndexQuota({ clock, fetchIndexUsage });
  const push = async (serviceName: string, maxIndexBytesPerTenant = 0): Promise<string> => {
    const sender = { tenant: "acme", limits: { maxIndexBytesPerTenant } };
    const batches = [{ serviceName, profileTypes: ["cpu"] }];
    await quota.lookUp(sender, batches);
    return quota.admit(sender, batches, () => undefined)?.message ?? "ok";
  };
  return { clock, metastore, push };
}

describe("the quota for the index", () => {
  it("rejects a profile before it is stored, and leaves known services and other tenants alone", async () => {
    const bench = testBench({ limits: { maxIndexBytesPerTenant: QUOTA_BYTES } });
    const push = (tenant: string, ...services: string[]) =>
      bench.distributor.push(
        tenant,
        services.map((name) => pushedCpu(name)),
        new AbortController().signal,
      );
    const outcomes = await push("acme", "a", "b", "c", "a");
    expect(outcomes[0]).toBeUndefined();
    expect(outcomes[2]?.message).toContain("-validation.max-index-bytes-per-tenant");
    expect(outcomes[3]).toBeUndefined();
    expect(await push("other", "c")).toEqual([undefined]);
  });

  it("counts names that the metastore has not seen yet, and asks only about new ones", async () => {
    const { metastore, push } = setUp();
    expect([await push("a"), await push("b"), await push("a"), await push("b")]).toEqual(Array(4).fill("ok"));
    expect(metastore.callCount).toBe(2);
    expect(await push("c")).toContain(FULL);
    expect(await push("c", 2 * QUOTA_BYTES)).toBe("ok");
  });

  it("holds after a restart, or if other distributors have filled the index", async () => {
    const { metastore, push } = setUp();
    metastore.usedBytes = QUOTA_BYTES;
    metastore.states.set("old", NamesState.KNOWN);
    expect(await push("new")).toContain(FULL);
    expect(await push("old")).toBe("ok");
  });

  it("has capacity again when the metastore says so", async () => {
    const { clock, metastore, push } = setUp();
    metastore.usedBytes = QUOTA_BYTES;
    expect(await push("a")).toContain(FULL);
    metastore.usedBytes = 0;
    await clock.advance(60_000);
    expect(await push("a")).toBe("ok");
  });

  it("counts by itself while the metastore is down, without asking again and again", async () => {
    const { metastore, push } = setUp();
    metastore.isDown = true;
    for (const service of ["a", "b"]) expect(await push(service, QUOTA_BYTES)).toBe("ok");
    expect(await push("c", QUOTA_BYTES)).toContain(FULL);
    expect(metastore.callCount).toBe(1);
  });

  it("notices that an admitted service has become overgrown", async () => {
    const { clock, metastore, push } = setUp();
    await push("mixer");
    metastore.usedBytes = 2 * QUOTA_BYTES;
    metastore.states.set("mixer", NamesState.OVERGROWN);
    await clock.advance(10_000);
    await push("mixer");
    await clock.advance(1);
    expect(await push("mixer")).toContain("keeps changing");
  });
});
