/**
 * Tests admission control, which accepts or rejects a request based on its size, the tenant's
 * ingestion rate and the tenant's limits.
 */
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "@jest/globals";
import { Code } from "@hearth/errors";
import { estimateDecompressedBytes } from "@hearth/formats/pprof";
import { buildPprof } from "@hearth/testing";

import { cpuSketch, NOW_MS, pushedCpu, signal, testBench } from "./support/fakes.ts";

const MIB = 2 ** 20;

describe("a request above the rate limit", () => {
  it("is rejected before it is decompressed, and is counted", async () => {
    const bench = testBench({
      limits: { ingestionRateMb: 1, ingestionBurstSizeMb: 0.5, maxProfileSizeBytes: MIB },
    });
    const body = gzipSync(Buffer.alloc(900_000));
    const profile = { ...pushedCpu("api"), body };
    await bench.distributor.push("acme", [{ ...profile, body: gzipSync(Buffer.alloc(900_000, 1)) }], signal);
    await expect(bench.distributor.push("acme", [profile], signal)).rejects.toMatchObject({
      code: Code.ResourceExhausted,
    });
    expect(await bench.metric('discarded_samples_total{reason="rate_limited",tenant="acme"}')).toBe(1);
    expect(await bench.metric('discarded_samples_total{reason="malformed_profile",tenant="acme"}')).toBe(1);
  });

  it("is charged its actual size even if the gzip trailer reports less", async () => {
    const bench = testBench({
      limits: { ingestionRateMb: 1, ingestionBurstSizeMb: 0.5, maxProfileSizeBytes: MIB },
    });
    const strings = Array.from({ length: 20_000 }, (_, index) => `${"s".repeat(40)}${index}`);
    const body = gzipSync(buildPprof({ ...cpuSketch, strings }));
    const profile = { ...pushedCpu("api"), body };
    await bench.distributor.push("acme", [profile], signal);
    const misreported = Uint8Array.from(body);
    misreported.fill(0, misreported.length - 4);
    expect(estimateDecompressedBytes(misreported)).toBe(0);
    const outcomes = bench.distributor.push("acme", [profile], signal);
    await expect(outcomes).rejects.toMatchObject({ code: Code.ResourceExhausted });
  });
});

describe("a profile above the size limit", () => {
  it.each([
    { name: "gzipped", body: gzipSync(Buffer.alloc(MIB + 1)) },
    { name: "uncompressed", body: Buffer.alloc(MIB + 1) },
  ])("is rejected for its size even if the tenant has just pushed: $name", async ({ body }) => {
    const { distributor } = testBench({
      limits: { ingestionRateMb: 1, ingestionBurstSizeMb: 1, maxProfileSizeBytes: MIB },
    });
    await distributor.push("acme", [pushedCpu("api")], signal);
    const outcomes = await distributor.push(
      "acme",
      [{ ...pushedCpu("api"), body }, pushedCpu("web")],
      signal,
    );
    expect(outcomes).toMatchObject([
      { code: Code.InvalidArgument, message: expect.stringContaining("max_profile_size_bytes") },
      undefined,
    ]);
  });
});

describe("the rate charged for a profile", () => {
  /**
   * Concurrently pushes 100 profiles, each with the given labels and 30 sample types. Returns the
   * number of profiles that were admitted.
   */
  async function profilesAtOnce(labels: {
    readonly name: string;
    readonly service: string;
  }): Promise<number> {
    const limits = { ingestionRateMb: 1, ingestionBurstSizeMb: 1, maxProfileSizeBytes: MIB };
    const { distributor } = testBench({ limits });
    const sampleTypes = Array.from({ length: 30 }, (_, n): [string, string] => [`t${n}`, "bytes"]);
    const samples = [{ stack: ["main"], values: sampleTypes.map(() => 1) }];
    const profile = {
      ...pushedCpu("", { sampleTypes, samples }),
      labels: [
        { name: "__name__", value: labels.name },
        { name: "service_name", value: labels.service },
      ],
    };
    const attempts = Array.from({ length: 100 }, (_, n) =>
      distributor.push("acme", [{ ...profile, id: String(n) }], signal),
    );
    const settled = await Promise.allSettled(attempts);
    return settled.filter(({ status }) => status === "fulfilled").length;
  }

  it("grows with the text of its service name and profile types, since the index keeps them for each block", async () => {
    expect(await profilesAtOnce({ name: "process_cpu", service: "api" })).toBe(100);
    // Each profile has 30 profile types, whose names are 2,012 bytes long. The rate limiter charges
    // eight tokens per byte for these names, apart from the first kilobyte.
    expect(await profilesAtOnce({ name: "n".repeat(2000), service: "api" })).toBe(3);
    expect(await profilesAtOnce({ name: "process_cpu", service: "s".repeat(2000) })).toBeLessThan(100);
  });

  it("is no more than its size if its names are ordinary", async () => {
    const profile = pushedCpu("checkout");
    const ingestionRateMb = (100 * (profile.body.length + 50)) / 15 / MIB;
    const { distributor } = testBench({ limits: { ingestionRateMb } });
    const attempts = Array.from({ length: 100 }, () => distributor.push("acme", [profile], signal));
    expect((await Promise.all(attempts)).flat()).toEqual(attempts.map(() => undefined));
  });

  it("counts text once if all profiles of a request share it", async () => {
    const limits = { ingestionRateMb: 1, ingestionBurstSizeMb: 2, maxProfileSizeBytes: MIB };
    const { distributor } = testBench({ limits });
    const profile = pushedCpu("s".repeat(2000));
    const outcomes = await distributor.push(
      "acme",
      Array.from({ length: 200 }, () => profile),
      signal,
    );
    expect(outcomes.every((error) => error === undefined)).toBe(true);
  });
});

describe("a reached quota", () => {
  const quota = {
    period_type: "hour",
    period_limit_mb: 1024,
    limit_reset_time: NOW_MS / 1000 + 90,
    limit_reached: true,
    sampling: { num_requests: 0, period: "1m" },
    usage_groups: {},
  } as const;
  const rejection = {
    code: Code.ResourceExhausted,
    message: "limit of 1.0 GiB/hour reached, next reset at 2026-03-02T10:01:30Z",
    retryAfterMs: 90_000,
  };

  it("rejects all requests until it is reset", async () => {
    const bench = testBench({ limits: { ingestionLimit: quota } });
    const pushed = bench.distributor.push("acme", [pushedCpu("api"), pushedCpu("api")], signal);
    await expect(pushed).rejects.toMatchObject(rejection);
    const series = 'discarded_samples_total{reason="ingest_limit_reached",tenant="acme"}';
    expect(await bench.metric(series)).toBe(2);
  });

  it("admits a sample of the requests in each period", async () => {
    const ingestionLimit = { ...quota, sampling: { num_requests: 2, period: "1m" } };
    const bench = testBench({ limits: { ingestionLimit } });
    const push = (): Promise<unknown> => bench.distributor.push("acme", [pushedCpu("api")], signal);
    await push();
    await push();
    await expect(push()).rejects.toMatchObject({ code: Code.ResourceExhausted });
    bench.clock.jump(60_000);
    await push();
    expect(bench.writer.requests).toHaveLength(3);
  });

  it("admits all requests until it is reached", async () => {
    const bench = testBench({ limits: { ingestionLimit: { ...quota, limit_reached: false } } });
    await bench.distributor.push("acme", [pushedCpu("api")], signal);
    expect(bench.writer.requests).toHaveLength(1);
  });
});

describe("a request above the tenant's size limit", () => {
  const limits = { ingestionBodyLimitMb: 0.1, ingestionRateMb: 0 };

  it.each([
    { name: "as received", body: Buffer.alloc(200_000, "x") },
    {
      name: "after decompression",
      body: gzipSync(buildPprof({ ...cpuSketch, strings: ["x".repeat(200_000)] })),
    },
  ])("is rejected completely: $name", async ({ body }) => {
    const bench = testBench({ limits });
    const profiles = [pushedCpu("api"), { ...pushedCpu("api"), body }];
    await expect(bench.distributor.push("acme", profiles, signal)).rejects.toThrow(
      /request exceeds the limit of its tenant: size_bytes=\d+ ingestion_body_limit_mb=0.1 tenant=acme/,
    );
    expect(bench.writer.requests).toEqual([]);
    const series = 'discarded_samples_total{reason="body_size_limit_exceeded",tenant="acme"}';
    expect(await bench.metric(series)).toBe(2);
  });
});

describe("the limit of active series", () => {
  const limits = { maxActiveSeriesPerTenant: 2 };

  it("rejects and counts profiles of new series, and admits those of active ones", async () => {
    const bench = testBench({ limits });
    const profiles = [pushedCpu("a"), pushedCpu("b"), pushedCpu("c")];
    const outcomes = await bench.distributor.push("acme", profiles, signal);
    expect(outcomes).toMatchObject([undefined, undefined, { code: Code.ResourceExhausted }]);
    expect(await bench.distributor.push("acme", [pushedCpu("b")], signal)).toEqual([undefined]);
    expect(bench.writer.services).toEqual(["a", "b", "b"]);
    expect(await bench.metric('discarded_samples_total{reason="series_limit",tenant="acme"}')).toBe(1);
  });

  it("admits new series once old ones are inactive", async () => {
    const bench = testBench({ limits: { ...limits, rejectOlderThanMs: 0 } });
    await bench.distributor.push("acme", [pushedCpu("a"), pushedCpu("b")], signal);
    bench.clock.jump(20 * 60_000);
    expect(await bench.distributor.push("acme", [pushedCpu("c")], signal)).toEqual([undefined]);
  });

  it("counts each sample type and label set of a profile, which is stored completely or not at all", async () => {
    const bench = testBench({ limits });
    const samples = ["x", "y", "z"].map((thread) => ({ stack: ["f"], values: [1], labels: { thread } }));
    const [error] = await bench.distributor.push("acme", [pushedCpu("a", { samples })], signal);
    expect(error).toMatchObject({ code: Code.ResourceExhausted });
    expect(await bench.distributor.push("acme", [pushedCpu("b")], signal)).toEqual([undefined]);
  });
});

describe("estimateDecompressedBytes", () => {
  it("trusts the gzip trailer up to the maximum compression ratio of deflate", () => {
    const body = gzipSync(Buffer.alloc(5000));
    expect(estimateDecompressedBytes(body)).toBe(5000);
    body.fill(0xff, body.length - 4);
    expect(estimateDecompressedBytes(body)).toBe(body.length * 1032);
    expect(estimateDecompressedBytes(Buffer.from("plain"))).toBe(5);
  });
});

describe("the limit of distinct label names", () => {
  it("rejects profiles with new names and admits those with known ones", async () => {
    const bench = testBench({ limits: { maxLabelNamesPerTenant: 20 } });
    const withLabels = (labels: Record<string, string>) =>
      pushedCpu("api", { samples: [{ stack: ["main"], values: [1], labels }] });
    const push = (...names: readonly string[]) =>
      bench.distributor.push(
        "acme",
        [withLabels(Object.fromEntries(names.map((name) => [name, "x"])))],
        signal,
      );
    expect(await push("a")).toEqual([undefined]);
    const [rejection] = await push(...Array.from({ length: 20 }, (_, n) => `b${n}`));
    expect(rejection).toMatchObject({ code: Code.ResourceExhausted });
    expect(rejection?.message).toContain("-validation.max-label-names-per-tenant");
    expect(await push("a")).toEqual([undefined]);
  });
});

it("rejects profiles with new profile types above the limit, and admits those with known ones", async () => {
  const bench = testBench({ limits: { maxProfileTypesPerTenant: 3 } });
  const push = (...types: readonly string[]) => {
    const sampleTypes = types.map((type): [string, string] => [type, "bytes"]);
    const samples = [{ stack: ["main"], values: types.map(() => 1) }];
    return bench.distributor.push("acme", [pushedCpu("api", { sampleTypes, samples })], signal);
  };
  expect(await push("a", "b")).toEqual([undefined]);
  const [rejection] = await push("a", "c", "d");
  expect(rejection).toMatchObject({ code: Code.ResourceExhausted });
  expect(rejection?.message).toContain("active=2 new=2 max_profile_types_per_tenant=3");
  expect(await push("b", "c")).toEqual([undefined]);
});

it("rejects a request with too many profiles, and reports the limit", async () => {
  const bench = testBench({ settings: { maxProfilesPerPush: 2 } });
  const push = (...services: readonly string[]) =>
    bench.distributor.push(
      "acme",
      services.map((service) => pushedCpu(service)),
      signal,
    );
  expect(await push("a", "b")).toEqual([undefined, undefined]);
  await expect(push("a", "b", "c")).rejects.toThrow("profiles=3 limit=2 (-distributor.push.max-profiles)");
  expect(bench.writer.services).toEqual(["a", "b"]);
});
