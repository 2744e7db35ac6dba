import { describe, expect, it } from "@jest/globals";
import { MemoryLimitError, storageFailure, UnavailableError } from "@hearth/errors";
import { indexRequestKey } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom, untilAborted } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import {
  DebugInfoStore,
  IndexClaim,
  listIndexRequests,
  type IndexOutcome,
} from "@hearth/tenant-store/debug-files";
import { buildElf, ManualClock } from "@hearth/testing";

import type { IndexTask } from "./index-worker.ts";
import { DebugInfoIndexer, type IndexerDeps } from "./indexer.ts";

const { signal } = new AbortController();
const SETTINGS = { memoryBytes: 1000, timeoutMs: 60_000, pollIntervalMs: 5_000 };
const FULL: IndexOutcome = { state: "full", bytes: Uint8Array.of(1) };
const NAMES: IndexOutcome = { ...FULL, state: "names" };
const shop = { tenant: "acme", buildId: "aa" };

function setUp(build: IndexerDeps["build"] = async () => FULL) {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const bucket = new MemoryObjectStore({ clock });
  const tenantDeletions = { tenantDeletedMs: async () => 0 };
  const store = new DebugInfoStore({ clock, random, tenantDeletions, openObjectStore: async () => bucket });
  const tasks: IndexTask[] = [];
  const upload = async (location = shop): Promise<void> => {
    await store.claim(
      location,
      { file: { name: "", goBuildId: "", otelFileId: "", type: 1 }, staleMs: 1 },
      signal,
    );
    await store.receive(location, ReadableStream.from([buildElf(location)]), signal);
    await store.finish(location, signal);
  };
  const start = ({ maxFileBytes = 0, memoryBytes = SETTINGS.memoryBytes } = {}): DebugInfoIndexer => {
    const indexer = new DebugInfoIndexer(
      { ...SETTINGS, memoryBytes },
      {
        objectStore: bucket,
        build: (task, stop) => (tasks.push(task), build(task, stop)),
        maxFileBytes: () => maxFileBytes,
        isAlone: false,
        clock,
        random,
        registry: new MetricRegistry(),
        logger: noopLogger,
      },
    );
    indexer.start();
    return indexer;
  };
  const wait = async (seconds: number): Promise<void> => {
    for (let passed = 0; passed < seconds; passed += 5) await clock.advance(5000);
  };
  const names = async () =>
    (await Array.fromAsync(bucket.list("debug-info/acme/aa/", {}, signal))).map((entry) =>
      "key" in entry ? entry.key.slice(19).replace(/\w{26}/u, "ID") : "",
    );
  return { clock, bucket, store, tasks, upload, start, wait, names, state: () => store.state(shop, signal) };
}

const hang = (stop: AbortSignal): Promise<never> => untilAborted(new Promise<never>(() => {}), stop);

describe("DebugInfoIndexer", () => {
  it("indexes each file once, even with two workers, and leaves nothing else behind", async () => {
    const { bucket, tasks, upload, start, wait, names, state } = setUp();
    await using _first = start();
    await using _second = start();
    await upload();
    await wait(20);
    expect([tasks.length, (await state()).state]).toEqual([1, "full"]);
    expect((await names()).sort()).toEqual(["ID.000000", "ID.index", "finished.json", "indexed-v1.json"]);
    expect(await listIndexRequests(bucket, signal)).toEqual([]);
  });

  it("lists nothing while no file arrives, and still finds the next ones at once", async () => {
    const { bucket, store, upload, start, wait } = setUp();
    await using _ = start();
    const list = bucket.list.bind(bucket);
    let listCount = 0;
    bucket.list = (...args) => (listCount++, list(...args));
    for (const buildId of ["aa", "bb"]) {
      await wait(150);
      listCount = 0;
      await wait(600);
      expect(listCount).toBe(0);
      // The second upload relies on the announcement of the first.
      for (const build of [buildId, `${buildId}cc`].map((id) => ({ ...shop, buildId: id }))) {
        await upload(build);
        await wait(5);
        expect(await store.state(build, signal)).toMatchObject({ state: "full" });
        await wait(50);
      }
    }
  });

  it("replaces an index that was given up, and ignores a late report about it", async () => {
    const { store, tasks, upload, start, wait, names, state } = setUp();
    await using _ = start();
    await upload();
    await wait(10);
    const { index } = (await state()) as { index: { id: string } };
    for (let report = 0; report < 2; report++) {
      await store.discardIndex(shop, index.id, signal);
      await wait(10);
    }
    expect([tasks.length, (await state()).state]).toEqual([2, "full"]);
    expect((await names()).filter((name) => name === "ID.index")).toHaveLength(1);
  });

  it("finds a file whose request was lost", async () => {
    const { bucket, upload, start, wait, state } = setUp();
    await upload();
    for (const { key } of await listIndexRequests(bucket, signal)) await bucket.delete(key!, signal);
    await using _ = start();
    await wait(10);
    expect(await state()).toMatchObject({ state: "full" });
  });

  it("serves other tenants while one's folder cannot be listed, and scans that one later", async () => {
    const { bucket, store, upload, start, wait, state } = setUp();
    const other = { ...shop, tenant: "other" };
    await upload();
    for (const { key } of await listIndexRequests(bucket, signal)) await bucket.delete(key!, signal);
    await upload(other);
    const list = bucket.list.bind(bucket);
    bucket.list = (prefix, ...rest) => {
      if (prefix.includes(shop.tenant)) throw new UnavailableError("access denied");
      return list(prefix, ...rest);
    };
    await using _ = start();
    await wait(10);
    expect(await store.state(other, signal)).toMatchObject({ state: "full" });
    bucket.list = list;
    await wait(60);
    expect(await state()).toMatchObject({ state: "full" });
  });

  it("lets tenants take turns", async () => {
    const { tasks, upload, start, wait } = setUp();
    for (let i = 10; i < 30; i++) await upload({ tenant: "acme", buildId: String(i) });
    await upload({ tenant: "zeta", buildId: "aa" });
    await using _ = start();
    await wait(10);
    expect([tasks.length, tasks.findIndex(({ build }) => build.tenant === "zeta")]).toEqual([21, 1]);
  });

  it("shares its time equally between a tenant with slow files and one with quick ones", async () => {
    const { clock, tasks, upload, start, wait } = setUp(({ build }, stop) =>
      clock.sleep(build.tenant === "acme" ? 4000 : 500, stop).then(() => FULL),
    );
    for (let i = 10; i < 30; i++)
      for (const tenant of ["acme", "zeta"]) await upload({ tenant, buildId: String(i) });
    await using _ = start();
    await wait(40);
    const lastOfZeta = tasks.findLastIndex(({ build }) => build.tenant === "zeta");
    expect(tasks.slice(0, lastOfZeta).filter(({ build }) => build.tenant === "acme")).toHaveLength(3);
  });

  it("interrupts a slow file for other tenants, and still finishes it while they stay busy", async () => {
    const { clock, store, upload, start, wait, state } = setUp(async ({ build }, stop) => {
      if (build.tenant === "acme") await clock.sleep(50_000, stop);
      return FULL;
    });
    await upload();
    await using _ = start();
    await wait(20);
    const states = [];
    for (let i = 10; i < 40; i++) {
      await upload({ tenant: "zeta", buildId: String(i) });
      await wait(5);
      states.push((await store.state({ tenant: "zeta", buildId: String(i) }, signal)).state);
    }
    expect(states[0]).toBe("full");
    expect(await state()).toMatchObject({ state: "full" });
  });

  it("sees the requests of a tenant behind another that has very many", async () => {
    const { bucket, upload } = setUp();
    for (let i = 0; i < 1001; i++)
      await bucket.put(indexRequestKey(shop, String(i)), Uint8Array.of(), {}, signal);
    await upload({ ...shop, tenant: "zeta" });
    const requests = await listIndexRequests(bucket, signal);
    expect([requests.length, requests.at(-1)?.tenant]).toEqual([1001, "zeta"]);
  });

  it.each<{
    name: string;
    build: IndexerDeps["build"];
    state: string;
    problem: string;
    maxFileBytes?: number;
  }>([
    {
      name: "takes too long",
      build: async ({ namesOnly }, stop) => (namesOnly ? NAMES : hang(stop)),
      state: "names",
      problem: "-symbolizer.index-timeout",
    },
    {
      name: "ends its thread",
      build: () => Promise.reject(new Error("out of memory")),
      state: "failed",
      problem: "memory",
    },
    {
      name: "is too large",
      build: async () => FULL,
      maxFileBytes: 10,
      state: "failed",
      problem: "max-symbol-size-bytes",
    },
  ])(
    "records the reason if a file $name, and does not try it again soon",
    async ({ build, problem, maxFileBytes = 0, ...want }) => {
      const { tasks, upload, start, wait, state } = setUp(build);
      await upload();
      await using _ = start({ maxFileBytes });
      await wait(200);
      expect(await state()).toMatchObject({ state: want.state, problem: expect.stringContaining(problem) });
      expect(tasks.map(({ namesOnly }) => namesOnly)).toEqual(maxFileBytes ? [] : [false, true]);
    },
  );

  it.each([
    { name: "one ended thread", attempts: "x", states: ["names", "full"] },
    { name: "two ended threads", attempts: "xx", states: ["failed", "full"] },
    { name: "a timeout", attempts: "t", states: ["names", "full"] },
    { name: "a shortage that gets worse first", attempts: "x.xx", states: ["names", "full"] },
  ])("indexes a file in full after $name", async ({ attempts, states }) => {
    let count = 0;
    const { upload, start, wait, state, names } = setUp(async ({ namesOnly }, stop) => {
      const attempt = attempts[count++];
      if (attempt === "x") throw new MemoryLimitError({ usedBytes: 2, limitBytes: 1 }, "too_large");
      if (attempt === "t") return hang(stop);
      return namesOnly ? NAMES : FULL;
    });
    await upload();
    await using _ = start();
    const seen = new Set<string>();
    for (let look = 0; look < 10; look++) {
      await wait(100);
      seen.add((await state()).state);
    }
    expect([...seen]).toEqual(states);
    expect((await names()).sort()).toEqual(["ID.000000", "ID.index", "finished.json", "indexed-v1.json"]);
  });

  it("indexes other files while some keep failing, and tries those less and less often", async () => {
    let lasts = true;
    const { bucket, tasks, upload, start, wait, state } = setUp(async ({ build }) => {
      if (lasts && build.buildId !== shop.buildId) throw new UnavailableError("worker thread failed");
      return FULL;
    });
    for (let i = 10; i < 20; i++) await upload({ ...shop, buildId: String(i) });
    await upload();
    await using _ = start();
    await wait(300);
    expect(await state()).toMatchObject({ state: "full" });
    expect(tasks.filter(({ build }) => build.buildId === "10")).toHaveLength(4);
    lasts = false;
    await wait(600);
    expect(await listIndexRequests(bucket, signal)).toEqual([]);
  });

  it("does not blame a file for an outage of the bucket", async () => {
    const outages = [new UnavailableError(storageFailure({ problem: "down", remedy: "retry" }))];
    const { upload, start, wait, state } = setUp(async () =>
      outages.length > 0 ? Promise.reject(outages.pop()) : FULL,
    );
    await upload();
    await using _ = start();
    await wait(60);
    expect(await state()).toEqual(expect.not.objectContaining({ problem: expect.anything() }));
    expect(await state()).toMatchObject({ state: "full" });
  });

  it.each([
    [1, [false]],
    [2, [true]],
    [3, []],
  ])("after %i crashed workers, makes these attempts at names only: %j", async (crashCount, want) => {
    const { bucket, clock, tasks, upload, start, wait, state } = setUp();
    await upload();
    for (let i = 0; i < crashCount; i++)
      await IndexClaim.take(bucket, shop, { nowMs: clock.nowMs(), staleMs: 0, memoryBytes: 0 }, signal);
    await using _ = start();
    await wait(60);
    expect(await state()).toMatchObject({ state: "indexing" });
    await wait(150);
    expect(tasks.map(({ namesOnly }) => namesOnly)).toEqual(want);
    expect((await state()).state).not.toBe("indexing");
  });

  it("takes over from a worker that crashed while the clock was ahead", async () => {
    const { bucket, clock, upload, start, wait, state } = setUp();
    await upload();
    await IndexClaim.take(bucket, shop, { nowMs: clock.nowMs(), staleMs: 0, memoryBytes: 0 }, signal);
    clock.shiftWallClock(-DAY_MS);
    await using _ = start();
    await wait(10);
    expect(await state()).toMatchObject({ state: "full" });
  });

  it("wants a file again whose upload was abandoned while the clock was ahead", async () => {
    const { clock, store } = setUp();
    const offer = { file: { name: "", goBuildId: "", otelFileId: "", type: 1 }, staleMs: 60_000 } as const;
    await store.claim(shop, offer, signal);
    clock.shiftWallClock(-DAY_MS);
    expect(await store.claim(shop, offer, signal)).toBe("granted");
  });

  it("gives a file back when it stops", async () => {
    const { upload, start, wait, names } = setUp((_, stop) => hang(stop));
    await upload();
    const indexer = start();
    await wait(10);
    await indexer[Symbol.asyncDispose]();
    expect(await names()).toEqual(["ID.000000", "finished.json"]);
  });

  it("stores nothing for a file that was deleted meanwhile", async () => {
    const { store, upload, start, wait, names } = setUp(() => store.delete(shop, signal).then(() => FULL));
    await upload();
    await using _ = start();
    await wait(10);
    expect(await names()).toEqual([]);
  });

  it("indexes a file again when its supplement arrives", async () => {
    const outcomes = [{ ...NAMES, missingSupplement: "bb" }, { state: "failed" as const }, FULL];
    const { upload, start, wait, state, names } = setUp(async () => outcomes.shift()!);
    await using _ = start();
    await upload();
    await wait(20);
    expect(await state()).toMatchObject({ state: "names" });
    await upload({ ...shop, buildId: "bb" });
    await wait(20);
    expect(await state()).toMatchObject({ state: "full" });
    expect(await names()).toHaveLength(4);
  });

  it("indexes a file again when it has more memory", async () => {
    const { tasks, upload, start, wait } = setUp(async ({ memoryBytes }) => ({
      ...NAMES,
      exceededBytes: memoryBytes,
    }));
    await upload();
    for (const memoryBytes of [1000, 1000, 500, 2000]) {
      await using _ = start({ memoryBytes });
      await wait(10);
    }
    expect(tasks.map(({ memoryBytes }) => memoryBytes)).toEqual([1000, 2000]);
  });
});
