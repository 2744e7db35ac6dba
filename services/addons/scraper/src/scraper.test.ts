import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import type { Transport } from "@connectrpc/connect";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { fileDiscovery, type Sink } from "./discovery/discovery.ts";
import { download } from "./http/download.ts";
import { httpGet, type Get } from "./http/http-get.ts";
import { InFlightBudget } from "./scraping/memory.ts";
import { INTERVAL_MS, jobsOf, ONLY_MEMORY, respond, World, type StoredDelta } from "../test/world.ts";

const ADDRESSES = Array.from({ length: 6 }, (_, index) => `host-${index}:6060`);
const SHOP = { job_name: "shop", profiling_config: ONLY_MEMORY, static_configs: [{ targets: ADDRESSES }] };

/** Returns the time between the end of each stored interval and the start of the target's next. */
function gapsMs(world: World): number[] {
  const byTarget = Map.groupBy(world.stored.values(), ({ instance }) => instance);
  const gapsOf = (deltas: StoredDelta[]): number[] =>
    deltas.slice(1).map(({ endMs, durationMs }, index) => endMs - durationMs - deltas[index]!.endMs);
  return [...byTarget.values()].flatMap((deltas) => gapsOf(deltas.sort((a, b) => a.endMs - b.endMs)));
}

describe("replicas", () => {
  it("divide the targets, and leave a gap of one interval when a target moves", async () => {
    const world = new World();
    const jobs = { current: jobsOf(SHOP) };
    // DNS never tells the first replica about the second.
    const first = world.start({ jobs, peers: () => [] });
    await world.clock.advance(3 * INTERVAL_MS);
    const second = world.start({ jobs, peers: () => [first.transport] });
    await world.clock.advance(3 * INTERVAL_MS);
    const movedCount = (await second.list()).targetCount;
    expect(movedCount).toBeGreaterThan(0);
    expect((await first.list()).targetCount).toBe(ADDRESSES.length - movedCount);
    await second.scraper[Symbol.asyncDispose]();
    await world.clock.advance(3 * INTERVAL_MS);

    expect(world.fetched).toHaveLength(9 * ADDRESSES.length);
    expect(gapsMs(world).filter((gap) => gap !== 0)).toEqual(Array(2 * movedCount).fill(INTERVAL_MS));
  });

  it("keep the targets of a job that the others do not know yet", async () => {
    const world = new World();
    const old = world.start({ jobs: { current: jobsOf({ job_name: "other" }) }, peers: () => [] });
    const fresh = world.start({ jobs: { current: jobsOf(SHOP) }, peers: () => [old.transport] });
    await world.clock.advance(INTERVAL_MS);
    expect((await fresh.list()).targetCount).toBe(ADDRESSES.length);
  });

  it.each([1, 2, 3])(
    "count no interval twice through partitions, failures and scaling (seed %d)",
    async (seed) => {
      const world = new World(seed);
      const { random, clock } = world;
      const jobs = { current: jobsOf(SHOP) };
      const running: ReturnType<World["start"]>[] = [];
      let reachable: Transport[] = [];
      world.failureRate = 0.15;
      for (let step = 0; step < 15; step++) {
        if (running.length < 3 && random.next() < 0.7)
          running.push(world.start({ jobs, peers: () => reachable }));
        else void running.shift()?.scraper[Symbol.asyncDispose]();
        reachable = running.filter(() => random.next() < 0.3).map(({ transport }) => transport);
        await clock.advance(random.next() * 4 * INTERVAL_MS);
      }
      expect(world.stored.size).toBeGreaterThan(50);
      expect(world.duplicateCount).toBeGreaterThan(20);
      expect(Math.min(...gapsMs(world))).toBe(0);
      expect([...world.stored.values()].filter(({ bytes, durationMs }) => bytes !== durationMs)).toEqual([]);
    },
  );
});

describe("a single scraper", () => {
  it("loses nothing through failed scrapes and lost responses", async () => {
    const world = new World();
    world.failureRate = 0.3;
    world.start({ jobs: { current: jobsOf(SHOP) } });
    await world.clock.advance(10 * INTERVAL_MS);
    expect(Math.max(...[...world.stored.values()].map(({ bytes }) => bytes))).toBeGreaterThan(INTERVAL_MS);
    expect(new Set(gapsMs(world))).toEqual(new Set([0]));
  });

  it("reloads its jobs, keeps the baselines of unchanged ones, and outlives an invalid file", async () => {
    const world = new World();
    const jobs = { current: jobsOf(SHOP), reload: async () => true };
    const { list } = world.start({ jobs });
    await world.clock.advance(2 * INTERVAL_MS);
    const bank = {
      ...SHOP,
      job_name: "bank",
      tenant: "acme",
      static_configs: [{ targets: ["bank:1", "bank:1"] }],
    };
    jobs.current = jobsOf(bank, SHOP);
    await world.clock.advance(INTERVAL_MS);
    jobs.reload = () => Promise.reject(new Error("a secret of another tenant"));
    await world.clock.advance(2 * INTERVAL_MS);
    expect(new Set(gapsMs(world))).toEqual(new Set([0]));
    expect([...world.stored.values()].find(({ tenant }) => tenant === "acme")?.instance).toBe("bank:1");
    const listed = await list("acme");
    expect(listed).toMatchObject({
      targets: [{ instance: "bank:1" }],
      problems: [{ reason: "configuration" }],
    });
    expect(listed.problems[0]?.message).not.toContain("secret");
  });

  it.each([
    { settings: { maxTargets: 2 }, want: { targetCount: 2, problems: [{ reason: "too_many_targets" }] } },
    { settings: { maxBaselineBytes: 64 }, want: { failingCount: 6 } },
    { settings: { maxBaselineBytes: 128 }, want: { failingCount: 0, problems: [] } },
  ])("reports the effect of $settings", async ({ settings, want }) => {
    const world = new World();
    const { list } = world.start({ jobs: { current: jobsOf(SHOP) } }, settings);
    await world.clock.advance(3 * INTERVAL_MS);
    expect(await list()).toMatchObject(want);
  });

  it("records CPU time for one second less than the interval", async () => {
    const world = new World();
    world.start({ jobs: { current: jobsOf({ job_name: "a", static_configs: [{ targets: ["a:1"] }] }) } });
    await world.clock.advance(INTERVAL_MS);
    expect(world.fetched).toContain("http://a:1/debug/pprof/profile?seconds=14");
  });

  it("gives up the largest profile in flight when memory is full", () => {
    const buffers = new InFlightBudget(100);
    const [large, small] = [80, 30].map((size) => {
      const reservation = buffers.reserve({ tenant: "acme", group: "shop" }, new AbortController().signal);
      reservation.resize(size);
      return reservation.signal;
    });
    expect([large?.aborted, small?.aborted, buffers.usedBytes]).toEqual([true, false, 30]);
  });
});

describe("discovery", () => {
  it("keeps the targets of a name while DNS fails, but not once the name is gone", async () => {
    const world = new World();
    let code: string | undefined;
    const lookUp = async <T>(records: T): Promise<T> => (code ? Promise.reject({ code }) : records);
    const resolver = {
      resolveSrv: () => lookUp([{ name: "a.test", port: 1, priority: 0, weight: 0 }]),
      resolve4: () => lookUp([]),
      resolve6: () => lookUp(["::1"]),
    };
    const dns_sd_configs = [{ names: ["srv"] }, { names: ["six"], type: "AAAA", port: 2 }];
    const { list } = world.start({
      resolver,
      jobs: { current: jobsOf({ ...SHOP, static_configs: [], dns_sd_configs }) },
    });
    const found = [];
    for (code of [undefined, "ETIMEOUT", "ENOTFOUND"]) {
      await world.clock.advance(30_000);
      const { targets, problems } = await list();
      found.push([targets.map(({ instance }) => instance).sort(), problems.length]);
    }
    const both = ["[::1]:2", "a.test:1"];
    expect(found).toEqual([
      [both, 0],
      [both, 2],
      [[], 2],
    ]);
  });

  it("keeps the targets of a file that has become invalid, but not of a removed one", async () => {
    const dir = mkdtempSync(join(tmpdir(), "targets-"));
    const known = new Map<string, unknown[]>();
    const states: unknown[] = [];
    const sink: Sink = {
      set: async (source, found) =>
        void known.set(
          source,
          Array.from(found, ({ labels }) => labels["__address__"]),
        ),
      keepOnly: async (kept) => known.forEach((_, source) => kept.has(source) || known.delete(source)),
      report: (problem) => states.push([[...known.values()].flat(), problem?.message]),
    };
    const write = (text: string) => writeFileSync(join(dir, "a.yaml"), text);
    const changes = [() => write("- target: b:1"), () => rmSync(dir, { recursive: true })];
    const clock = {
      sleep: async () => (changes.length > 0 ? changes.shift()!() : Promise.reject(new Error("end"))),
    };
    write("- targets: [a:1]");
    const discovery = fileDiscovery({ files: ["*.yaml"], refresh_interval: 1 }, dir, clock);
    await expect(discovery(sink, new AbortController().signal)).rejects.toThrow("end");
    expect(states).toEqual([
      [["a:1"], undefined],
      [["a:1"], expect.stringContaining("a.yaml: 0.targets")],
      [[], "no file matches *.yaml"],
    ]);
  });

  it.each([
    ["a.yaml", "1.10"],
    ["a.json", expect.stringContaining("0.labels.version: must be a string, so put it in quotes")],
  ])("never takes an unquoted label 1.10 in %s for 1.1", async (name, want) => {
    const dir = mkdtempSync(join(tmpdir(), "targets-"));
    writeFileSync(join(dir, name), '[{ "targets": ["a:1"], "labels": { "version": 1.10 } }]');
    const results: unknown[] = [];
    const sink: Sink = {
      set: async (_, found) => void results.push(...Array.from(found, ({ labels }) => labels["version"])),
      keepOnly: async () => {},
      report: (problem) => void (problem && results.push(problem.message)),
    };
    const clock = { sleep: () => Promise.reject(new Error("end")) };
    const discovery = fileDiscovery({ files: [name], refresh_interval: 1 }, dir, clock);
    await expect(discovery(sink, new AbortController().signal)).rejects.toThrow("end");
    rmSync(dir, { recursive: true });
    expect(results).toEqual([want]);
  });

  it("lists pods in pages, follows changes, and lists again when the watch has expired", async () => {
    const world = new World();
    const pod = (name: string) => ({
      metadata: { name, namespace: "shop", resourceVersion: "8" },
      spec: { containers: [{ name: "app", ports: [{ containerPort: 1 }] }] },
      status: { phase: "Running", podIP: name },
    });
    const page = (name: string, next = "") =>
      respond(JSON.stringify({ items: [pod(name)], metadata: { resourceVersion: "7", continue: next } }));
    const watches = [new PassThrough(), new PassThrough(), new PassThrough()] as const;
    const [first, second, third] = watches.map((watch) => respond(watch));
    const responses = [respond("", 403), page("a", "next"), page("b"), first, second, page("d"), third];
    const asked: string[] = [];
    const api: Get = async ({ pathname, searchParams }) => {
      asked.push(`${pathname} ${searchParams.get("continue") ?? searchParams.get("resourceVersion")}`);
      return responses.shift()!;
    };
    const kubernetes_sd_configs = [{ role: "pod", namespaces: { names: ["shop"] } }];
    const { list } = world.start({
      jobs: { current: jobsOf({ ...SHOP, static_configs: [], kubernetes_sd_configs }) },
      connect: ({ bearer_token_file }) => (bearer_token_file ? api : world.program),
    });
    const stateAfter = async (ms: number): Promise<string[]> => {
      await world.clock.advance(0);
      await world.clock.advance(ms);
      const { targets, problems } = await list();
      return [...targets.map(({ instance }) => instance), ...problems.map(({ remedy }) => remedy)];
    };

    expect(await stateAfter(0)).toEqual([expect.stringContaining("list and watch pods")]);
    expect(await stateAfter(2000)).toEqual(["a:1", "b:1"]);
    const events = [
      { type: "ADDED", object: pod("c") },
      { type: "DELETED", object: pod("a") },
    ];
    const text = events.map((event) => `${JSON.stringify(event)}\n`).join("");
    watches[0].write(text.slice(0, 50));
    await stateAfter(0);
    watches[0].end(text.slice(50));
    expect(await stateAfter(1000)).toEqual(["b:1", "c:1"]);
    watches[1].end(`${JSON.stringify({ type: "ERROR", object: { code: 410 } })}\n`);
    expect(await stateAfter(1000)).toEqual(["d:1"]);
    expect(asked).toEqual(
      [null, null, "next", 7, 8, null, 7].map((from) => `/api/v1/namespaces/shop/pods ${from}`),
    );
  });
});

describe("a hostile target", () => {
  const clock = new ManualClock();
  const expire = () => void clock.advance(1000);
  const chunked = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
  const sends =
    (text: string): RequestListener =>
    ({ socket }) =>
      socket.end(text);
  const downloadFrom = async (handler: RequestListener, maxBytes: number): Promise<Uint8Array> => {
    await using server = createServer(handler).listen(0, "127.0.0.1");
    await once(server, "listening");
    const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    const limits = { timeoutMs: 1000, maxBytes, fairnessKey: "", reserve() {} };
    const deps = { get: httpGet({}, "", clock), clock };
    return (await download(url, limits, deps, new AbortController().signal)).body;
  };

  it.each([
    ["interim responses", "HTTP/1.1 102 \r\n\r\n".repeat(20) + chunked],
    ["tiny chunks", chunked + "1\r\na\r\n".repeat(20_000)],
    ["chunk extensions", chunked + `1;${"e".repeat(8000)}\r\na\r\n`.repeat(20)],
    ["empty lines", "\r\n".repeat(50_000) + chunked],
  ])("is cut off if it floods us with %s", async (_, text) => {
    await expect(downloadFrom(sends(`${text}0\r\n\r\n`), 1e6)).rejects.toMatchObject({
      problem: { reason: "malformed" },
    });
  });

  it.each([
    [
      "small chunks",
      `HTTP/1.1 103 \r\n\r\n${chunked}${`64\r\n${"a".repeat(100)}\r\n`.repeat(8000)}0\r\n\r\n`,
    ],
    ["a length", `HTTP/1.1 200 OK\r\ncontent-length: 800000\r\n\r\n${"a".repeat(800_000)}`],
    ["no length", `HTTP/1.0 200 OK\r\n\r\n${"a".repeat(800_000)}`],
  ])("is told apart from one that sends a large profile with %s", async (_, text) => {
    expect((await downloadFrom(sends(text), 1e6)).length).toBe(800_000);
  });

  it.each<{ name: string; handler: RequestListener; reason: string; message?: string }>([
    {
      name: "redirects",
      handler: (_, out) => out.writeHead(302, { location: "/" }).end(),
      reason: "redirect",
    },
    { name: "sends without end", handler: (_, out) => out.write(Buffer.alloc(2000)), reason: "too_large" },
    { name: "never responds", handler: expire, reason: "timeout" },
    { name: "stalls in its body", handler: (_, out) => out.write("a", expire), reason: "timeout" },
    {
      name: "switches protocols",
      handler: (_, out) => out.writeHead(101, { connection: "upgrade", upgrade: "other" }).end(),
      reason: "unreachable",
    },
    {
      name: "is another server, whose response must stay private",
      handler: (_, out) => out.writeHead(403).end("private"),
      reason: "status",
      message: "the target responded with status 403",
    },
    {
      name: "is being profiled by somebody else",
      handler: (_, out) => out.writeHead(500, { "x-go-pprof": "1" }).end("already in use\n"),
      reason: "status",
      message: "the target responded with status 500: already in use",
    },
    {
      name: "compresses the text of an error",
      handler: (_, out) => out.writeHead(500, { "x-go-pprof": "1", "content-encoding": "br" }).end("binary"),
      reason: "status",
      message: "the target responded with status 500",
    },
  ])("fails with $reason if it $name", async ({ name: _name, handler, ...problem }) => {
    await expect(downloadFrom(handler, 1000)).rejects.toMatchObject({ problem });
  });
});

it.each([
  { name: "waits for a clock that is set back a little", backIntervals: 2, intervalCount: 4 },
  { name: "follows a clock that is set back far", backIntervals: 1_000_000, intervalCount: 5 },
])("scraping $name", async ({ backIntervals, intervalCount }) => {
  const world = new World();
  world.start({ jobs: { current: jobsOf(SHOP) }, peers: () => [] });
  await world.clock.advance(2 * INTERVAL_MS);
  world.clock.shiftWallClock(-backIntervals * INTERVAL_MS);
  await world.clock.advance(INTERVAL_MS);
  const earlierCount = world.fetched.length;
  await world.clock.advance(5 * INTERVAL_MS);
  expect(world.fetched.length - earlierCount).toBe(intervalCount * ADDRESSES.length);
});
