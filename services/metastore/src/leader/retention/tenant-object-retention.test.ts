import { describe, expect, it } from "@jest/globals";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { expireDebugInfoUntil, expireTenantObjectsUntil } from "./tenant-object-retention.ts";

const NOW_MS = new ManualClock().nowMs();
const ALL = {
  number: 1,
  tenant: "acme",
  matchers: [],
  startMs: 0,
  endMs: NOW_MS + 2,
  requestedMs: NOW_MS + 1,
};

function cutoffsOf(clock: ManualClock, retentionHours: number) {
  const expiredMs = () => (retentionHours > 0 ? clock.nowMs() - retentionHours * HOUR_MS : 0);
  return { beforeMs: (rule: string) => (rule === "clock" ? clock.nowMs() : expiredMs()) };
}

describe("ten hours after an upload, debug information is", () => {
  it.each([
    { name: "kept forever by default", removed: [] },
    { name: "removed after its retention period", retentionHours: 4, removed: ["expired"], sweeps: 10 },
    { name: "kept while its last use is uncertain", retentionHours: 9, removed: [], sweeps: 4 },
    {
      name: "kept while the cutoff is held back",
      retentionHours: 4,
      isSuspended: true,
      removed: [],
      sweeps: 10,
    },
    { name: "removed with its tenant", deletion: ALL, removed: ["deleted"] },
    {
      name: "kept if only old profiles are deleted",
      deletion: { ...ALL, requestedMs: NOW_MS + 9 },
      removed: [],
    },
    { name: "left alone by a follower", deletion: ALL, isLeader: false, removed: [], sweeps: 0 },
  ])(
    "$name",
    async ({ retentionHours = 0, isSuspended = false, isLeader = true, deletion, removed, sweeps = 1 }) => {
      const clock = new ManualClock();
      const stop = new AbortController();
      const bucket = new MemoryObjectStore({ clock });
      for (const name of ["ab/finished.json", `ab/${"0".repeat(26)}.000000`, "foreign"])
        await bucket.put(`debug-info/acme/${name}`, new Uint8Array(1), {}, stop.signal);
      const keys: string[] = [];
      const plan = ({ key }: { key: string }) => {
        keys.push(key);
        return {};
      };
      const reasons = new Set<string>();
      const deps = {
        objectStore: new FaultyObjectStore(bucket, { clock, plan }),
        clock,
        logger: noopLogger,
        retentionMsOf: () => retentionHours * HOUR_MS,
        cutoffs: cutoffsOf(clock, isSuspended ? 0 : retentionHours),
        deletionsOf: () => (deletion ? [deletion] : []),
        mayCleanUp: async () => isLeader,
        onRemoved: (reason: string) => reasons.add(reason),
      };
      const running = expireDebugInfoUntil(deps, HOUR_MS, stop.signal);
      await clock.advance(10 * HOUR_MS);
      stop.abort();
      await Promise.allSettled([running]);
      expect([...reasons]).toEqual(removed);
      expect(keys.filter((key) => key === "debug-info/acme/")).toHaveLength(sweeps);
    },
  );
});

describe("the sweep of tenants' objects", () => {
  it("expires ad hoc profiles daily, and removes a deleted tenant's settings promptly", async () => {
    const clock = new ManualClock();
    const stop = new AbortController();
    const objectStore = new MemoryObjectStore({ clock });
    for (const key of ["a/ad-hoc/x", "a/settings/x", "b/foreign/x", "b/settings/x"])
      await objectStore.put(`tenants/${key}`, new Uint8Array(1), {}, stop.signal);
    const keysAfter = async (hours: number) => {
      await clock.advance(hours * HOUR_MS);
      const entries = await Array.fromAsync(objectStore.list("", {}, stop.signal));
      return entries.map((entry) => (entry.type === "object" ? entry.key.slice("tenants/".length) : ""));
    };
    const deletions: (typeof ALL)[] = [];
    const deps = {
      objectStore,
      clock,
      logger: noopLogger,
      retentionMsOf: () => 4 * HOUR_MS,
      cutoffs: cutoffsOf(clock, 4),
      deletionsOf: (tenant: string) => (tenant === "b" ? deletions : []),
      lastDeletionNumber: () => deletions.length,
      mayCleanUp: async () => true,
    };
    const running = expireTenantObjectsUntil(deps, HOUR_MS, stop.signal);
    expect(await keysAfter(10)).toHaveLength(4);
    expect(await keysAfter(16)).toEqual(["a/settings/x", "b/foreign/x", "b/settings/x"]);
    deletions.push(ALL);
    expect(await keysAfter(2)).toEqual(["a/settings/x", "b/foreign/x"]);
    stop.abort();
    await Promise.allSettled([running]);
  });
});

it.each([
  {
    what: "debug files",
    expire: expireDebugInfoUntil,
    keyOf: (n: number) => `debug-info/acme/${n}/finished.json`,
  },
  {
    what: "ad hoc profiles",
    expire: expireTenantObjectsUntil,
    keyOf: (n: number) => `tenants/acme/ad-hoc/${n}`,
  },
])("64 expired $what are removed in fewer than 20 round trips", async ({ expire, keyOf }) => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const bucket = new MemoryObjectStore({ clock });
  for (let n = 10; n < 74; n++) await bucket.put(keyOf(n), new Uint8Array(1), {}, stop.signal);
  const deps = {
    objectStore: new FaultyObjectStore(bucket, { clock, plan: () => ({ delayMs: 30 }) }),
    clock,
    logger: noopLogger,
    retentionMsOf: () => HOUR_MS,
    cutoffs: cutoffsOf(clock, 1),
    deletionsOf: () => [],
    lastDeletionNumber: () => 0,
    mayCleanUp: async () => true,
    onRemoved() {},
  };
  const running = expire(deps, 10 * HOUR_MS, stop.signal);
  await clock.advance(10 * HOUR_MS + 19 * 30);
  stop.abort();
  await Promise.allSettled([running]);
  expect(await Array.fromAsync(bucket.list("", {}, new AbortController().signal))).toEqual([]);
});
