/**
 * Tests how usage groups count, sample and reject profiles that arrive through Push, `/ingest` and
 * OTLP exports.
 */
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { exactToBigInt } from "@hearth/columns";
import { Code } from "@hearth/errors";
import { labelValue } from "@hearth/labels";
import type { IngestionLimit, TenantLimits } from "@hearth/limits";
import { buildPprof } from "@hearth/testing";

import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import { prepareProfiles } from "../prepare/prepare-profiles.ts";
import { prepareLimitsOf, relabelConfigOf } from "../prepare/tenant-rules.ts";
import { requestError } from "../push/push-outcome.ts";
import {
  cpuSketch,
  defaultTenantLimits,
  NOW_MS,
  NOW_NANOS,
  pushedCpu,
  signal,
  testBench,
  type TestBench,
} from "../../test/support/fakes.ts";

const groups = { web: '{service_name="api"}', "s/${labels.service_name}": "{}" };
const sampling = (probability: number): Partial<TenantLimits> => ({
  usageGroups: groups,
  samplingRules: { usage_groups: { web: { probability } } },
});

/** Pushes the profiles and, on failure, throws the error that the Push RPC would return. */
async function push(bench: TestBench, profiles: readonly PushedProfile[]): Promise<void> {
  const error = requestError(await bench.distributor.push("acme", profiles, signal), (index) => `${index}`);
  if (error) throw error;
}

const received = (group: string): string =>
  `usage_group_received_decompressed_total{type="process_cpu",tenant="acme",usage_group="${group}"}`;
const discarded = (reason: string, group: string): string =>
  `usage_group_discarded_bytes_total{reason="${reason}",tenant="acme",usage_group="${group}"}`;

describe("usage groups", () => {
  const { body } = pushedCpu("api");

  it("count the received bytes of each matching group", async () => {
    const bench = testBench({ limits: { usageGroups: groups } });
    await push(bench, [pushedCpu("api"), pushedCpu("db")]);
    expect(await bench.metric(received("web"))).toBe(body.length);
    expect(await bench.metric(received("s/api"))).toBe(body.length);
    expect(await bench.metric(received("s/db"))).toBe(pushedCpu("db").body.length);
  });

  it.each([
    { name: "no group matches", limits: { usageGroups: { db: '{service_name="db"}' } } },
    { name: "the tenant has no groups", limits: {} },
  ])("count as other if $name", async ({ limits }) => {
    const bench = testBench({ limits });
    await push(bench, [pushedCpu("api")]);
    expect(await bench.metric(received("other"))).toBe(body.length);
  });

  it("match the profile name that /ingest derives", async () => {
    const bench = testBench({ limits: { usageGroups: { cpu: '{__name__="process_cpu"}' } } });
    const { labels, ...profile } = pushedCpu("api");
    const nameless = labels.filter(({ name }) => name !== "__name__");
    await push(bench, [{ ...profile, labels: nameless, ingest: { spyName: "gospy", fromNanos: NOW_NANOS } }]);
    expect(await bench.metric(received("cpu"))).toBe(body.length);
  });

  it("count profiles that are rejected for other reasons", async () => {
    const bench = testBench({ limits: { usageGroups: groups } });
    const old = { ...pushedCpu("api"), body: buildPprof({ ...cpuSketch, timeNanos: 1n }) };
    await expect(push(bench, [old])).rejects.toMatchObject({ code: Code.InvalidArgument });
    expect(await bench.metric(discarded("not_in_ingestion_window", "web"))).toBe(old.body.length);
  });

  it("have a limited number of names, even with labels in them", async () => {
    const bench = testBench({ limits: { usageGroups: { "s/${labels.service_name}": "{}" } } });
    await push(
      bench,
      Array.from({ length: 101 }, (_, index) => pushedCpu(`svc-${index}`)),
    );
    expect(await bench.metric(received("s/svc-99"))).toBeGreaterThan(0);
    expect(await bench.metric(received("s/svc-100"))).toBeUndefined();
    expect(await bench.metric(received("other"))).toBeGreaterThan(0);
  });
});

describe("sampling", () => {
  it("drops and counts profiles of a group, which is not a failure", async () => {
    const bench = testBench({ limits: sampling(0) });
    await push(bench, [pushedCpu("api"), pushedCpu("db")]);
    expect(bench.writer.services).toEqual(["db"]);
    const { length } = pushedCpu("api").body;
    expect(await bench.metric(discarded("dropped_by_sampling_rules", "web"))).toBe(length);
    const total = 'discarded_samples_total{reason="dropped_by_sampling_rules",tenant="acme"}';
    expect(await bench.metric(total)).toBe(1);
  });

  it("decides independently in each task of a large push", async () => {
    const bench = testBench({ limits: { ...sampling(0.5), usageGroups: { web: "{}" } } });
    const services = Array.from({ length: 128 }, (_, index) => `svc-${index}`);
    await push(
      bench,
      services.map((service) => pushedCpu(service)),
    );
    const isKept = services.map((service) => bench.writer.services.includes(service));
    // A task has 64 profiles.
    expect(isKept.slice(64)).not.toEqual(isKept.slice(0, 64));
  });

  it("still returns an error for a body that is not a profile", async () => {
    const broken = { ...pushedCpu("api"), body: Buffer.from("no profile") };
    await expect(push(testBench({ limits: sampling(0) }), [broken])).rejects.toMatchObject({
      code: Code.InvalidArgument,
    });
  });

  it("keeps about the configured share, and the same profiles for the same seed", () => {
    const limits = { ...defaultTenantLimits, ...sampling(0.25) };
    const input = {
      ...pushedCpu("api"),
      tenant: "acme",
      nowNanos: NOW_NANOS,
      limits: prepareLimitsOf(limits),
    };
    const keptOf = (seed: number): boolean[] => {
      const rules = {
        groups,
        probabilities: { web: 0.25 },
        throttled: [],
        exhausted: [],
        keepStripped: false,
      };
      const inputs = Array.from({ length: 400 }, () => input);
      return prepareProfiles({ inputs, relabel: relabelConfigOf(limits), metering: { rules, seed } }).map(
        (outcome) => outcome.type === "prepared" && outcome.batches.length > 0,
      );
    };
    const kept = keptOf(1);
    expect(kept).toEqual(keptOf(1));
    expect(kept).not.toEqual(keptOf(2));
    const share = kept.filter((isKept) => isKept).length / kept.length;
    expect(share).toBeGreaterThan(0.18);
    expect(share).toBeLessThan(0.32);
  });

  it("draws new random numbers for each request", async () => {
    const bench = testBench({ limits: sampling(0.5) });
    for (let i = 0; i < 40; i++) await push(bench, [pushedCpu("api")]);
    expect(bench.writer.requests.length).toBeGreaterThan(8);
    expect(bench.writer.requests.length).toBeLessThan(32);
  });
});

describe("a profile reduced to its totals", () => {
  const strip = async (sketch: Partial<typeof cpuSketch>): Promise<TestBench> => {
    const bench = testBench({ limits: { ...sampling(0), keepStrippedProfiles: true } });
    await push(bench, [pushedCpu("api", sketch)]);
    return bench;
  };

  it("has no stack trace and no sample labels, and is marked", async () => {
    const bench = await strip({
      samples: [
        { stack: ["work", "main"], values: [5], labels: { thread: "a" } },
        { stack: ["main"], values: [7] },
      ],
    });
    const [columns] = bench.writer.columns;
    expect(columns?.rows.count).toBe(1);
    expect(exactToBigInt(columns!.rows.total, 0)).toBe(12n);
    expect([...columns!.samples.stacktrace]).toEqual([0]);
    expect(columns?.symbols.functions.name).toHaveLength(1);
    const labels = columns!.series[0]!.labels;
    expect(labelValue(labels, "__sampled__")).toBe("true");
    expect(labelValue(labels, "thread")).toBe("");
  });

  it("counts as discarded", async () => {
    const bench = await strip({});
    expect(await bench.metric(discarded("dropped_by_sampling_rules", "web"))).toBe(
      pushedCpu("api").body.length,
    );
  });

  it("has the exact sum of each sample type, without samples that have a negative value", async () => {
    const value = fc.oneof(fc.bigInt({ min: 0n, max: 2n ** 55n }), fc.bigInt({ min: -5n, max: 5n }));
    await fc.assert(
      fc.asyncProperty(fc.array(fc.tuple(value, value), { minLength: 1, maxLength: 20 }), async (values) => {
        const sketch = {
          sampleTypes: [
            ["samples", "count"],
            ["cpu", "nanoseconds"],
          ] as const,
          samples: values.map((pair, index) => ({ stack: [`f${index % 3}`], values: pair })),
        };
        const bench = await strip(sketch);
        const counted = values.filter(([a, b]) => a >= 0n && b >= 0n);
        const totals = [0, 1].map((type) => counted.reduce((sum, pair) => sum + pair[type]!, 0n));
        const stored = bench.writer.columns.flatMap(({ rows }) =>
          Array.from({ length: rows.count }, (_, row) => exactToBigInt(rows.total, row)),
        );
        expect(stored).toEqual(totals.filter((total) => total > 0n));
      }),
      { numRuns: 40 },
    );
  });
});

describe("a usage group above its quota", () => {
  const quota: IngestionLimit = {
    period_type: "hour",
    period_limit_mb: 2048,
    limit_reset_time: NOW_MS / 1000 + 90,
    limit_reached: false,
    sampling: { num_requests: 0, period: "1m" },
    usage_groups: { web: { period_limit_mb: 1024, limit_reached: true } },
  };
  const limitsOf = (limit: Partial<IngestionLimit>): Partial<TenantLimits> => ({
    usageGroups: groups,
    ingestionLimit: { ...quota, ...limit },
  });

  it("is rejected, and the other profiles of the request are stored", async () => {
    const bench = testBench({ limits: limitsOf({}) });
    await expect(push(bench, [pushedCpu("api"), pushedCpu("db")])).rejects.toMatchObject({
      code: Code.ResourceExhausted,
      message:
        "1 of 2 profiles failed, the others are stored; 0: " +
        "limit of 1.0 GiB/hour of usage group web reached, next reset at 2026-03-02T10:01:30Z",
      retryAfterMs: 90_000,
    });
    expect(bench.writer.services).toEqual(["db"]);
    const { length } = pushedCpu("api").body;
    expect(await bench.metric(discarded("ingest_limit_reached", "web"))).toBe(length);
  });

  it.each(["s/api", "s/${labels.service_name}"])("can be named %s", async (name) => {
    const usage_groups = { [name]: { period_limit_mb: 1, limit_reached: true } };
    const bench = testBench({ limits: limitsOf({ usage_groups }) });
    await expect(push(bench, [pushedCpu("api")])).rejects.toThrow(`of usage group ${name} reached`);
  });

  it("admits a sample of requests per period, whatever the number of their profiles", async () => {
    const limits = limitsOf({ sampling: { num_requests: 2, period: "1m" } });
    const bench = testBench({ limits });
    const both = [pushedCpu("api"), pushedCpu("api")];
    await push(bench, both);
    await push(bench, [pushedCpu("db")]);
    await push(bench, both);
    await expect(push(bench, both)).rejects.toMatchObject({ code: Code.ResourceExhausted });
    bench.clock.jump(60_000);
    await push(bench, both);
    expect(bench.writer.services).toEqual(["api", "api", "db", "api", "api", "api", "api"]);
  });

  it("admits no more requests if they are concurrent", async () => {
    const bench = testBench({ limits: limitsOf({ sampling: { num_requests: 2, period: "1m" } }) });
    const outcomes = await Promise.allSettled(
      Array.from({ length: 5 }, () => push(bench, [pushedCpu("api")])),
    );
    expect(outcomes.filter(({ status }) => status === "fulfilled")).toHaveLength(2);
    expect(bench.writer.services).toEqual(["api", "api"]);
  });
});
