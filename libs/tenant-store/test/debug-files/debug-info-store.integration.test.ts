import { describe, expect, it } from "@jest/globals";
import { Code, UnavailableError } from "@hearth/errors";
import { DEBUG_INFO_CHANGED_KEY, type ObjectStore } from "@hearth/object-store";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { buildElf, ManualClock } from "@hearth/testing";

import { PART_BYTES } from "../../src/debug-files/build-folder.ts";
import { DebugInfoStore, MAX_UPLOAD_MS } from "../../src/debug-files/debug-info-store.ts";
import { sweepTenant, type SweepRules } from "../../src/debug-files/sweep.ts";

const { signal } = new AbortController();
const build = { tenant: "acme", buildId: "0123abcd" };
const offer = { file: { name: "shop", goBuildId: "", otelFileId: "", type: 1 }, staleMs: 60_000 } as const;
const ELF = buildElf(build);
const TWO_DAYS_MS = 2 * 86_400_000;

async function* chunks(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += 100_003) yield bytes.subarray(at, at + 100_003);
}

async function upload(store: DebugInfoStore, file = ELF): Promise<void> {
  if ((await store.claim(build, offer, signal)) !== "granted") return;
  await store.receive(build, chunks(file), signal);
  await store.finish(build, signal);
}

function setUp() {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const bucket = new MemoryObjectStore({ clock });
  let deletedMs = 0;
  const tenantDeletions = { tenantDeletedMs: async () => deletedMs };
  const deleteTenant = async () => {
    await clock.advance(1000);
    deletedMs = clock.nowMs();
    await clock.advance(1000);
    return deletedMs;
  };
  const open = (through: ObjectStore = bucket) =>
    new DebugInfoStore({ clock, random, tenantDeletions, openObjectStore: async () => through });
  const keys = async () =>
    (await Array.fromAsync(bucket.list("", {}, signal))).flatMap((entry) =>
      "key" in entry && entry.key !== DEBUG_INFO_CHANGED_KEY ? entry.key : [],
    );
  const content = async () => {
    const parts = (await keys()).filter((key) => /\.\d+$/u.test(key));
    return Buffer.concat(await Promise.all(parts.map((key) => bucket.get(key, signal))));
  };
  const sweep = (rules: Partial<SweepRules> = {}) =>
    Array.fromAsync(
      sweepTenant(
        bucket,
        "acme",
        { nowMs: clock.nowMs(), usedBeforeMs: 0, deletedBeforeMs: 0, ...rules },
        signal,
      ),
    );
  return { clock, bucket, open, store: open(), keys, content, sweep, deleteTenant };
}

describe("DebugInfoStore", () => {
  it("stores a file for one tenant, even if its note spans two parts", async () => {
    const { store, content, keys } = setUp();
    const file = buildElf({ ...build, noteOffset: PART_BYTES - 18 });
    await upload(store, file);
    expect((await content()).equals(file)).toBe(true);
    expect(await store.claim(build, offer, signal)).toBe("exists");
    expect(await store.state({ ...build, tenant: "other" }, signal)).toMatchObject({ state: "missing" });
    await store.delete(build, signal);
    expect(await keys()).toEqual([]);
  });

  it("grants one of several simultaneous claims, and another once that is stale", async () => {
    const { open, clock } = setUp();
    const claims = await Promise.all([1, 2, 3].map(() => open().claim(build, offer, signal)));
    expect(claims.sort()).toEqual(["granted", "in_progress", "in_progress"]);
    await clock.advance(offer.staleMs);
    expect(await open().claim(build, offer, signal)).toBe("granted");
  });

  it("keeps nothing of a rejected file, and allows three attempts without waiting", async () => {
    const { store, content } = setUp();
    for (let i = 0; i < 3; i++)
      await expect(upload(store, buildElf({ buildId: "ffff" }))).rejects.toThrow("different build ID");
    expect(await content()).toHaveLength(0);
    expect(await store.claim(build, offer, signal)).toBe("in_progress");
    await expect(store.finish(build, signal)).rejects.toMatchObject({ code: Code.FailedPrecondition });
  });

  it("keeps exactly one of two simultaneous uploads", async () => {
    const { store, open, clock, sweep, content } = setUp();
    await store.claim(build, offer, signal);
    const files = [ELF, buildElf({ ...build, noteOffset: 256 })];
    await Promise.all(files.map((file) => open().receive(build, chunks(file), signal)));
    await store.finish(build, signal);
    await clock.advance(TWO_DAYS_MS);
    await sweep();
    const kept = await content();
    expect(files).toContainEqual(kept);
    expect(await Array.fromAsync(store.list("acme", signal))).toMatchObject([
      { content: { sizeBytes: kept.length } },
    ]);
  });

  it("recovers from a crash before any request to the bucket", async () => {
    for (let crashAt = 0, hasCrashed = true; hasCrashed; crashAt++) {
      const { store, open, bucket, clock, sweep, content, keys } = setUp();
      const error = new UnavailableError("crashed");
      const dying = open(
        new FaultyObjectStore(bucket, { clock, plan: ({ index }) => (index < crashAt ? {} : { error }) }),
      );
      hasCrashed = await upload(dying)
        .then(() => dying.delete(build, signal))
        .then(
          () => false,
          (thrown) => thrown === error,
        );
      await clock.advance(offer.staleMs);
      await upload(store);
      await clock.advance(TWO_DAYS_MS);
      await sweep();
      expect(await content()).toEqual(ELF);
      expect((await keys()).filter((key) => key.startsWith("debug-info/acme/"))).toHaveLength(2);
    }
  });

  it("refuses to finish an abandoned upload well before the sweep removes it", async () => {
    const { store, clock, sweep, keys } = setUp();
    await store.claim(build, offer, signal);
    await store.receive(build, chunks(ELF), signal);
    await clock.advance(MAX_UPLOAD_MS);
    await expect(store.finish(build, signal)).rejects.toMatchObject({ code: Code.NotFound });
    expect(await sweep()).toEqual([]);
    await clock.advance(TWO_DAYS_MS);
    expect(await sweep()).toMatchObject([{ reason: "abandoned" }]);
    expect(await keys()).toEqual([]);
  });

  it.each([
    { reason: "expired", rule: "usedBeforeMs", keptForMs: 1000 },
    { reason: "deleted", rule: "deletedBeforeMs", keptForMs: 0 },
  ])("removes $reason files by $rule", async ({ reason, rule, keptForMs }) => {
    const { store, clock, sweep, keys } = setUp();
    const limitMs = clock.nowMs() + keptForMs;
    await upload(store);
    await clock.advance(1000);
    await store.markUsed(build, signal);
    expect(await sweep({ [rule]: limitMs })).toEqual([]);
    expect(await sweep({ [rule]: limitMs + 1 })).toMatchObject([{ reason }]);
    expect(await keys()).toEqual([]);
  });
});

it("lists an upload that finishes between the reads of its two records", async () => {
  const { bucket, open } = setUp();
  const store = open();
  await store.claim(build, offer, signal);
  await store.receive(build, chunks(ELF), signal);
  const get = bucket.get.bind(bucket);
  bucket.get = async (...args) => {
    bucket.get = get;
    try {
      return await get(...args);
    } finally {
      await store.finish(build, signal);
    }
  };
  expect(await Array.fromAsync(store.list("acme", signal))).toMatchObject([build]);
});

describe("after its tenant was deleted, a file", () => {
  it("is gone at once, and a new upload of it survives the sweep", async () => {
    const { store, deleteTenant, sweep } = setUp();
    await upload(store);
    const deletedBeforeMs = await deleteTenant();
    expect(await store.state(build, signal)).toMatchObject({ state: "missing" });
    expect(await Array.fromAsync(store.list("acme", signal))).toEqual([]);
    await upload(store);
    expect(await sweep({ deletedBeforeMs })).toEqual([]);
    expect(await store.state(build, signal)).toMatchObject({ state: "indexing" });
  });

  it("cannot be finished if its upload began earlier", async () => {
    const { store, deleteTenant, sweep, keys } = setUp();
    await store.claim(build, offer, signal);
    await store.receive(build, chunks(ELF), signal);
    const deletedBeforeMs = await deleteTenant();
    await expect(store.finish(build, signal)).rejects.toMatchObject({ code: Code.NotFound });
    await sweep({ deletedBeforeMs });
    expect(await keys()).toEqual([]);
  });
});

describe("a quota of two files", () => {
  const quotaBytes = 2 * ELF.length;
  const send = async (store: DebugInfoStore, index: number, tenant = "acme") => {
    const own = { tenant, buildId: `0123abc${index}` };
    await store.claim(own, { ...offer, quotaBytes }, signal);
    await store.receive({ ...own, quotaBytes }, chunks(buildElf(own)), signal);
    await store.finish(own, signal);
  };
  const sendAtOnce = async (storeOf: () => DebugInfoStore) => {
    const results = await Promise.allSettled([0, 1, 2, 3, 4, 5].map((index) => send(storeOf(), index)));
    return results.filter(({ status }) => status === "fulfilled").length;
  };

  it("rejects a third, until a file or the tenant is deleted", async () => {
    const { store, deleteTenant } = setUp();
    for (const index of [0, 1]) await send(store, index);
    await expect(send(store, 2)).rejects.toThrow(`limit_bytes=${quotaBytes}; remove files`);
    await send(store, 2, "other");
    await store.delete({ tenant: "acme", buildId: "0123abc0" }, signal);
    await send(store, 2);
    await deleteTenant();
    for (const index of [3, 4]) await send(store, index);
  });

  it("admits exactly two of many simultaneous uploads in one process", async () => {
    const { store, content } = setUp();
    expect(await sendAtOnce(() => store)).toBe(2);
    expect(await content()).toHaveLength(quotaBytes);
  });

  it("is not exceeded by simultaneous uploads in separate processes", async () => {
    const { open, content } = setUp();
    expect(await sendAtOnce(() => open())).toBeLessThanOrEqual(2);
    expect((await content()).length).toBeLessThanOrEqual(quotaBytes);
  });
});
