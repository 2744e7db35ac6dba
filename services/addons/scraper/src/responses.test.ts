/** These tests check what we store for recordings, levels, deltas and compressed bodies. */
import {
  brotliCompressSync,
  deflateRawSync,
  deflateSync,
  gunzipSync,
  gzipSync,
  zstdCompressSync,
} from "node:zlib";
import { decodePprof } from "@hearth/formats/pprof";
import { buildPprof, type PprofSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepareScrape } from "./delta/prepare-scrape.ts";
import type { Get } from "./http/http-get.ts";
import { targetsOf } from "./targets/target.ts";
import { INTERVAL_MS, jobsOf, ONLY_MEMORY, respond, World } from "../test/world.ts";

const CPU = ["cpu", "nanoseconds"] as const;
const TASK = { maxSizeBytes: 100_000, timeMs: 1000, intervalMs: 500, encoding: "", previous: undefined };

/** Scrapes one profile of one program, and returns the first value of all that were stored. */
async function scrape(world: World, name: string, program: Get, intervalCount: number, keys = {}) {
  const pprof_config = { ...ONLY_MEMORY.pprof_config, memory: { enabled: false }, [name]: {} };
  const job = { job_name: "a", profiling_config: { pprof_config }, static_configs: [{ targets: ["a:1"] }] };
  world.start({ jobs: { current: jobsOf({ ...job, ...keys }) }, connect: () => program });
  await world.clock.advance(intervalCount * INTERVAL_MS);
  return [...world.stored.values()].map(({ bytes }) => bytes);
}

describe("a recording", () => {
  /** The program is always busy, and reports that in milliseconds. */
  const busy =
    (world: World, fixedMs?: number): Get =>
    async (url, signal) => {
      const ms = fixedMs ?? Number(url.searchParams.get("seconds")) * 1000;
      await world.clock.sleep(ms, signal);
      const samples = [{ stack: ["work"], values: [ms] }];
      return respond(buildPprof({ sampleTypes: [["cpu", "ms"]], samples, durationNanos: ms * 1e6 }));
    };

  it.each([
    { name: "process_cpu", seconds: [] },
    { name: "process_cpu", seconds: [3] },
    { name: "process_cpu", seconds: [60] },
    { name: "fgprof", seconds: [1] },
  ])("of $name with seconds=$seconds stands for its whole interval", async ({ name, seconds }) => {
    const world = new World();
    const stored = await scrape(world, name, busy(world), 3, { params: { seconds } });
    expect(new Set(stored)).toEqual(new Set([INTERVAL_MS]));
  });

  it("stands for the intervals that it takes up if the program ignores seconds", async () => {
    const world = new World();
    const stored = await scrape(world, "process_cpu", busy(world, 30_000), 6, { scrape_timeout: "1m" });
    expect(new Set(stored)).toEqual(new Set([2 * INTERVAL_MS]));
  });

  it("never stands for a failed scrape", async () => {
    const world = new World();
    let count = 0;
    const flaky: Get = async (...request) => (count++ % 2 ? respond("", 500) : busy(world)(...request));
    expect(new Set(await scrape(world, "process_cpu", flaky, 6))).toEqual(new Set([INTERVAL_MS]));
  });

  function prepared(sketch: PprofSketch, intervalCount = 1) {
    const valueKind = { requestedMs: 14_000, intervalMs: INTERVAL_MS, intervalCount };
    const result = prepareScrape({ ...TASK, valueKind, body: new Uint8Array(buildPprof(sketch)) });
    if (result.type === "rejected") throw new Error(result.problem.message);
    const { samples } = decodePprof(gunzipSync(result.profile!));
    return [...samples.value.low.subarray(0, samples.count * sketch.sampleTypes.length)];
  }

  it.each([
    { name: "no duration", statedMs: 0, want: 1500 },
    { name: "the time that Go needs to stop", statedMs: 14_190, want: 1500 },
    { name: "a shorter duration", statedMs: 3500, want: 6000 },
    { name: "more time than has passed", statedMs: 30_000, want: 700 },
    { name: "its duration, and arrives an interval late", statedMs: 14_000, intervalCount: 2, want: 1500 },
  ])("is scaled to one interval if it states $name", ({ statedMs, intervalCount, want }) => {
    const sketch = { sampleTypes: [CPU], samples: [{ stack: ["a"], values: [1400] }] };
    expect(prepared({ ...sketch, durationNanos: statedMs * 1e6 }, intervalCount)).toEqual([want]);
  });

  it("has the right sum of counts, and one value for all stacks with a single sample", () => {
    const samples = Array.from({ length: 140 }, (_, i) => ({ stack: [`f${i}`], values: [1, 1e7] }));
    const values = prepared({ sampleTypes: [["samples", "count"], CPU], samples });
    expect(values.filter((_, i) => i % 2 === 0).reduce((sum, count) => sum + count)).toBe(150);
    expect(new Set(values.filter((_, i) => i % 2 === 1))).toEqual(new Set([10_714_286]));
  });

  it("is rejected if it has the change of a level", () => {
    const sketch = { sampleTypes: [["inuse_space", "bytes"] as const], samples: [] };
    expect(() => prepared(sketch)).toThrow("only the change of inuse_space");
  });
});

describe("the URL of a target", () => {
  const targetOf = (profile: string, own: object, labels = {}) => {
    const profiling_config = { path_prefix: "/job", pprof_config: { [profile]: own } };
    const [job] = jobsOf({ job_name: "a", params: { seconds: [5] }, profiling_config });
    const [target] = targetsOf({ profile, labels: { __address__: "a", ...labels } }, job!);
    return `${target!.valueKind} ${target!.url.replace("http://a", "")}`;
  };

  it.each([
    ["process_cpu", {}, { __param_seconds: "3" }, "recording /job/debug/pprof/profile?seconds=3"],
    ["block", { delta: true }, {}, "recording /job/debug/pprof/block?seconds=5"],
    ["wall", { path: "/wall" }, {}, "recording /job/wall?seconds=5"],
    ["block", {}, {}, "totals /job/debug/pprof/block"],
    ["goroutine", {}, { __param_seconds: "3" }, "totals /job/debug/pprof/goroutine"],
    ["memory", { delta: true }, {}, "totals /job/debug/pprof/allocs"],
    ["memory", {}, { __profile_path__: "/mem?seconds=3&gc=1" }, "totals /job/mem?gc=1"],
    ["own", { path: "/debug/pprof/heap" }, {}, "totals /job/debug/pprof/heap"],
    ["own", { path: "/own", delta: false }, {}, "totals /job/own"],
    ["godeltaprof_mutex", {}, {}, "deltas /job/debug/pprof/delta_mutex"],
    ["memory", {}, { __profile_path__: "/delta_heap" }, "deltas /job/delta_heap"],
  ])("has seconds only for a recording: %s %j %j", (profile, own, labels, want) => {
    expect(targetOf(profile, own, labels)).toBe(want);
  });

  it.each([
    ["/mimir/", "/mimir"],
    ["", "/job"],
  ])("with Alloy's prefix %j begins with %s", (prefix, want) => {
    expect(targetOf("block", {}, { __profile_path_prefix__: prefix })).toBe(
      `totals ${want}/debug/pprof/block`,
    );
  });
});

describe("godeltaprof", () => {
  it.each([
    ["godeltaprof_memory", "alloc_space"],
    ["godeltaprof_block", "delay"],
    ["godeltaprof_mutex", "contentions"],
  ])("%s is stored only if its %s began in the previous interval", async (name, type) => {
    const amounts = [1e9, 30, 20, undefined, 1e9, 10];
    const program: Get = async () => {
      const amount = amounts.shift();
      if (amount === undefined) return respond("", 500);
      return respond(
        buildPprof({ sampleTypes: [[type, "n"]], samples: [{ stack: ["a"], values: [amount] }] }),
      );
    };
    expect(await scrape(new World(), name, program, amounts.length)).toEqual([30, 20, 10]);
  });

  it("has its live heap stored from the first scrape", async () => {
    const sampleTypes = [
      ["alloc_space", "bytes"],
      ["inuse_space", "bytes"],
    ] as const;
    const program: Get = async () =>
      respond(buildPprof({ sampleTypes, samples: [{ stack: ["a"], values: [1e9, 7] }] }));
    expect(await scrape(new World(), "godeltaprof_memory", program, 1)).toEqual([7]);
  });
});

describe("a response", () => {
  const profile = gzipSync(
    buildPprof({ sampleTypes: [["goroutine", "count"]], samples: [{ stack: ["a"], values: [3] }] }),
  );
  const zeros = Buffer.alloc(TASK.maxSizeBytes + 1);

  it.each([
    ["identity", profile],
    ["gzip", profile],
    ["gzip", gzipSync(profile)],
    ["X-Gzip", gzipSync(profile)],
    ["deflate", deflateSync(profile)],
    ["deflate", deflateRawSync(profile)],
    ["br", brotliCompressSync(profile)],
    [
      "zstd",
      Buffer.concat([profile.subarray(0, 9), profile.subarray(9)].map((part) => zstdCompressSync(part))),
    ],
    ["gzip, identity,br", brotliCompressSync(gzipSync(profile))],
  ])("is stored with the encoding %s", async (encoding, body) => {
    const program: Get = async () => ({ ...respond(body), headers: { "content-encoding": encoding } });
    expect(await scrape(new World(), "goroutine", program, 1)).toEqual([3]);
  });

  it.each([
    ["compress", "not supported: compress", profile],
    ["constructor", "not supported: constructor", profile],
    ["br", "not valid br data", profile],
    ["gzip,".repeat(5), "count=5 limit=4", profile],
    ["gzip", "larger than 100000 bytes", gzipSync(zeros)],
    ["deflate", "larger than 100000 bytes", deflateSync(zeros)],
    ["br", "larger than 100000 bytes", brotliCompressSync(zeros)],
    ["zstd", "larger than 100000 bytes", zstdCompressSync(zeros)],
  ])("with the encoding %s is rejected as %s", (encoding, message, body) => {
    expect(
      prepareScrape({ ...TASK, valueKind: "totals", encoding, body: new Uint8Array(body) }),
    ).toMatchObject({
      problem: { message: expect.stringContaining(message) },
    });
  });
});
