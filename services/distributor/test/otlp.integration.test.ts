/**
 * Tests the ingestion of OpenTelemetry profiles over HTTP and RPC, checking both the stored
 * profiles and the responses.
 */
import { gzipSync, zstdCompressSync } from "node:zlib";
import { create, fromBinary, toBinary, toJsonString } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { createClient, createRouterTransport, type Client, type Interceptor } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { Code, UnavailableError } from "@hearth/errors";
import {
  ExportProfilesServiceRequestSchema,
  ExportProfilesServiceResponseSchema,
  ProfilesService,
  type ExportProfilesServiceRequest,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PushResponseSchema, type PushResponse } from "@hearth/proto/hearth/segmentwriter/v1";
import { errorInterceptor, methodPath, mountServices, tenantsKey } from "@hearth/rpc";
import { noopLogger } from "@hearth/telemetry";
import type { LightMyRequestResponse } from "fastify";

import { exportService } from "../src/receive/otlp/grpc-export.ts";
import { testApp } from "./support/app.ts";
import { cpuProfile, exportOf, tooOld } from "./support/exports.ts";
import { NOW_MS, NOW_NANOS, pushedCpu, testBench, type TestBench } from "./support/fakes.ts";

async function post(
  bench: TestBench,
  body: Uint8Array | string,
  headers: Record<string, string> = {},
  path = "/v1development/profiles",
): Promise<LightMyRequestResponse> {
  const app = await testApp(bench);
  return app.inject({
    method: "POST",
    url: path,
    headers: { "x-scope-orgid": "acme", "content-type": "application/x-protobuf", ...headers },
    payload: Buffer.from(body),
  });
}

const binary = (request: ExportProfilesServiceRequest): Uint8Array =>
  toBinary(ExportProfilesServiceRequestSchema, request);
const json = (request: ExportProfilesServiceRequest): string =>
  toJsonString(ExportProfilesServiceRequestSchema, request);
const isJson = { "content-type": "application/json" };

/** Decodes a `google.rpc.Status`. */
function statusOf(bytes: Uint8Array): { code: number; message: string } {
  const reader = new BinaryReader(bytes);
  expect(reader.tag()).toEqual([1, 0]);
  const code = reader.int32();
  expect(reader.tag()).toEqual([2, 2]);
  return { code, message: reader.string() };
}

describe("OTLP over HTTP", () => {
  const sent = exportOf([cpuProfile]);

  it("warns about a dictionary that does not start with empty entries", async () => {
    const request = exportOf([cpuProfile]);
    request.dictionary!.stringTable = request.dictionary!.stringTable.with(0, "first");
    const response = await post(testBench(), json(request), isJson);
    expect(response.json().partialSuccess.errorMessage).toContain("entry 0 is not empty in string_table");
  });

  it.each([
    { name: "as a retry if their time is precise", nanos: 123_456n, count: 1 },
    { name: "separately otherwise", nanos: 0n, count: 2 },
  ])("counts identical exports in flight $name", async ({ nanos, count }) => {
    const bench = testBench();
    const body = binary(exportOf([{ ...cpuProfile, timeUnixNano: NOW_NANOS + nanos }]));
    const stored = Promise.withResolvers<PushResponse>();
    bench.writer.handler = () => {
      if (bench.writer.requests.length === 2) stored.resolve(create(PushResponseSchema));
      return stored.promise;
    };
    await Promise.all([post(bench, body), post(bench, body)]);
    expect(new Set(bench.writer.columns.map(({ rows }) => rows.profileId.join())).size).toBe(count);
  });

  it.each([
    { name: "protobuf", body: binary(sent), headers: {} },
    {
      name: "with parameters in the content type",
      body: binary(sent),
      headers: { "content-type": "application/x-protobuf; v=1" },
    },
    {
      name: "with the other content type",
      body: binary(sent),
      headers: { "content-type": "application/protobuf" },
    },
    {
      name: "with a length that looks like the start of pprof",
      body: binary(exportOf([cpuProfile], "api", { k: "x".repeat(1000) })),
      headers: {},
    },
    { name: "gzip", body: gzipSync(binary(sent)), headers: { "content-encoding": "gzip" } },
    { name: "zstd", body: zstdCompressSync(binary(sent)), headers: { "content-encoding": "zstd" } },
    {
      name: "zstd in several frames",
      body: Buffer.concat(
        [binary(sent).subarray(0, 9), binary(sent).subarray(9)].map((part) => zstdCompressSync(part)),
      ),
      headers: { "content-encoding": "zstd" },
    },
    { name: "JSON", body: json(sent), headers: isJson },
    {
      name: "compressed JSON",
      body: gzipSync(json(sent)),
      headers: { ...isJson, "content-encoding": "gzip" },
    },
  ])("stores an export: $name", async ({ body, headers }) => {
    const bench = testBench();
    const response = await post(bench, body, headers);
    expect(response.statusCode).toBe(200);
    expect(bench.writer.services).toEqual(["api"]);
    const [columns] = bench.writer.columns;
    expect(columns?.rows).toMatchObject({ count: 1 });
    expect(columns?.series[0]?.labels).toContainEqual({
      name: "__profile_type__",
      value: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
    });
  });

  it("truncates and removes attributes that exceed the limits of labels, and counts them", async () => {
    const bench = testBench();
    const attributes = { ["k".repeat(1025)]: "v", sql: "x".repeat(4900) };
    const request = exportOf([cpuProfile], "api", attributes);
    expect((await post(bench, binary(request))).statusCode).toBe(200);
    const { labels } = bench.writer.columns[0]!.series[0]!;
    expect(labels.filter(({ name }) => /^(k+|sql)$/u.test(name))).toEqual([
      { name: "sql", value: "x".repeat(2048) },
    ]);
    const defects = (defect: string): Promise<number | undefined> =>
      bench.metric(`distributor_profile_defects_total{defect="${defect}",tenant="acme"}`);
    expect([await defects("long_label_value"), await defects("excess_label")]).toEqual([1, 1]);
  });

  it.each([
    { allowed: [], denied: [], want: "host.name k8s.pod.name k8s.pod.uid service.name" },
    { allowed: ["k8s.*", "process.*"], denied: ["k8s.pod.uid"], want: "k8s.pod.name" },
    { allowed: ["*", "process.pid"], denied: ["k8s.*"], want: "host.name process.pid service.name" },
  ])("applies the tenant's lists: allow $allowed, deny $denied", async ({ allowed, denied, want }) => {
    const bench = testBench({ limits: { otlpAllowedAttributes: allowed, otlpDeniedAttributes: denied } });
    const attributes = { "host.name": "h", "k8s.pod.name": "p", "k8s.pod.uid": "u", "process.pid": "1" };
    await post(bench, binary(exportOf([cpuProfile], "api", attributes)));
    const names = bench.writer.columns[0]!.series[0]!.labels.map(({ name }) => name);
    expect(names.filter((name) => name.includes(".")).join(" ")).toBe(want);
    expect(bench.writer.services).toEqual(["api"]);
  });

  it.each([
    { own: "", want: "shop" },
    { own: "api", want: "api" },
  ])("takes what a resource lacks from the name parameter: $want", async ({ own, want }) => {
    const bench = testBench();
    const body = binary(exportOf([cpuProfile], own, { env: "dev" }));
    const response = await post(bench, body, {}, "/v1development/profiles?name=shop{env=prod,region=eu}");
    expect(response.rawPayload).toHaveLength(0);
    expect(bench.writer.services).toEqual([want]);
    const { labels } = bench.writer.columns[0]!.series[0]!;
    expect(labels).toContainEqual({ name: "env", value: "dev" });
    expect(labels).toContainEqual({ name: "region", value: "eu" });
  });

  it("explains how to set a service name, but only if no resource has one", async () => {
    const bench = testBench();
    const unnamed = exportOf([cpuProfile], "");
    expect((await post(bench, json(unnamed), isJson)).json()).toEqual({
      partialSuccess: { errorMessage: expect.stringMatching(/no service name.+service\.name.+\?name=/u) },
    });
    expect(bench.writer.services).toEqual(["unknown_service"]);
    const both = { ...sent, resourceProfiles: [...unnamed.resourceProfiles, ...sent.resourceProfiles] };
    expect((await post(bench, json(both), isJson)).json()).toEqual({});
  });

  it("counts rejected profiles beyond those that it lists", async () => {
    const profiles = Array.from({ length: 1001 }, () => ({ originalPayload: Uint8Array.of(1) }));
    const response = await post(testBench(), binary(exportOf(profiles)));
    expect(response.statusCode).toBe(400);
    expect(response.payload).toContain("1001 of 1001 profiles were rejected");
  });

  it("responds in the encoding of the request", async () => {
    const asBinary = await post(testBench(), binary(sent));
    expect(asBinary.headers["content-type"]).toBe("application/x-protobuf");
    expect(asBinary.rawPayload).toHaveLength(0);
    const asJson = await post(testBench(), json(sent), isJson);
    expect(asJson.headers["content-type"]).toBe("application/json");
    expect(asJson.json()).toEqual({});
  });

  it("accepts exports at the path of the RPC, depending on the content type", async () => {
    const bench = testBench();
    const path = methodPath(ProfilesService.method.export);
    expect(await post(bench, binary(sent), {}, path)).toMatchObject({ statusCode: 200 });
    expect(await post(bench, json(sent), isJson, path)).toMatchObject({ statusCode: 200 });
    const grpc = { "content-type": "application/grpc" };
    expect(await post(bench, binary(sent), grpc, path)).toMatchObject({ statusCode: 404 });
    expect(bench.writer.requests).toHaveLength(2);
  });

  it("stores the valid profiles of an export and reports the others as a partial success", async () => {
    const bench = testBench();
    const mixed = exportOf([tooOld, cpuProfile, { ...tooOld, period: 9n }]);
    const response = await post(bench, binary(mixed));
    expect(response.statusCode).toBe(200);
    const { partialSuccess } = fromBinary(ExportProfilesServiceResponseSchema, response.rawPayload);
    expect(partialSuccess?.rejectedProfiles).toBe(2n);
    expect(partialSuccess?.errorMessage).toMatch(
      /^2 of 3 profiles were rejected; profile 0: .* the others are stored$/,
    );
    expect(bench.writer.columns[0]?.rows.count).toBe(1);
    const series = 'discarded_samples_total{reason="not_in_ingestion_window",tenant="acme"}';
    expect(await bench.metric(series)).toBe(2);
    const asJson = await post(testBench(), json(mixed), isJson);
    expect(asJson.json()).toMatchObject({ partialSuccess: { rejectedProfiles: "2" } });
  });

  it.each([
    {
      name: "a pprof profile",
      body: pushedCpu("api").body,
      headers: {},
      want: "a pprof profile; send it to /ingest",
    },
    {
      name: "JSON",
      body: json(sent),
      headers: {},
      want: "JSON; send it with the content type application/json",
    },
    { name: "an HTML page", body: "<html>", headers: isJson, want: "an HTML page" },
    {
      name: "gzip without Content-Encoding",
      body: gzipSync(binary(sent)),
      headers: {},
      want: "Content-Encoding",
    },
    {
      name: "no dictionary",
      body: binary({ ...sent, dictionary: undefined }),
      headers: {},
      want: "dictionary",
    },
  ])("names the format of a body that is not an export: $name", async ({ body, headers, want }) => {
    const response = await post(testBench(), body, headers);
    expect(response.statusCode).toBe(400);
    expect(response.payload).toContain(want);
  });

  it.each([
    { name: "invalid protobuf", body: "nonsense", headers: {}, status: 400, code: Code.InvalidArgument },
    { name: "invalid JSON", body: "{", headers: isJson, status: 400, code: Code.InvalidArgument },
    {
      name: "only invalid profiles",
      body: binary(exportOf([tooOld])),
      headers: {},
      status: 400,
      code: Code.InvalidArgument,
    },
    {
      name: "no dictionary",
      body: binary(
        create(ExportProfilesServiceRequestSchema, {
          resourceProfiles: exportOf([cpuProfile]).resourceProfiles,
        }),
      ),
      headers: {},
      status: 400,
      code: Code.InvalidArgument,
    },
    {
      name: "a body without the announced encoding",
      body: binary(sent),
      headers: { "content-encoding": "gzip" },
      status: 400,
      code: Code.InvalidArgument,
    },
    {
      name: "an unsupported encoding",
      body: binary(sent),
      headers: { "content-encoding": "br" },
      status: 400,
      code: Code.InvalidArgument,
    },
  ])(
    "returns errors as a status in the encoding of the request: $name",
    async ({ body, headers, status, code }) => {
      const bench = testBench();
      const response = await post(bench, body, headers);
      expect(response.statusCode).toBe(status);
      const isJsonResponse = response.headers["content-type"] === "application/json";
      const errorBody = isJsonResponse ? response.json<{ code: number }>() : statusOf(response.rawPayload);
      expect(errorBody.code).toBe(code);
      expect(isJsonResponse).toBe(headers === isJson);
      expect(bench.writer.requests).toEqual([]);
    },
  );

  it("returns 503 and Retry-After if writers fail, so that clients keep their data", async () => {
    const bench = testBench();
    bench.writer.fail(new UnavailableError("no"));
    const response = await post(bench, binary(sent));
    expect(response.statusCode).toBe(503);
    expect(response.headers["retry-after"]).toBe("1");
    expect(statusOf(response.rawPayload).code).toBe(Code.Unavailable);
  });

  it("accepts an export above the burst, and tells the next one when to retry", async () => {
    const bench = testBench({ limits: { ingestionRateMb: 0.000001 } });
    expect((await post(bench, binary(sent))).statusCode).toBe(200);
    const { statusCode, headers } = await post(bench, binary(sent));
    expect([statusCode, "retry-after" in headers]).toEqual([429, true]);
  });

  it("rejects bodies that are too large", async () => {
    const small = { limits: { ingestionBodyLimitMb: 0.0001 } };
    expect(await post(testBench(small), binary(sent))).toMatchObject({ statusCode: 413 });
    const compressedZeros = gzipSync(Buffer.alloc(100_000));
    const bomb = await post(testBench({ limits: { ingestionBodyLimitMb: 0.001 } }), compressedZeros, {
      "content-encoding": "gzip",
    });
    expect(bomb.statusCode).toBe(400);
  });

  it.each([
    { frameCount: 3, frameBytes: 500_000, want: "after decompression" },
    { frameCount: 1025, frameBytes: 0, want: "more than 1024 zstd frames" },
  ])("rejects $frameCount zstd frames of $frameBytes bytes", async ({ frameCount, frameBytes, want }) => {
    const frame = zstdCompressSync(Buffer.alloc(frameBytes));
    const body = Buffer.alloc(frame.length * frameCount, frame);
    const response = await post(testBench({ limits: { ingestionBodyLimitMb: 1 } }), body, {
      "content-encoding": "zstd",
    });
    expect(response.statusCode).toBe(400);
    expect(response.payload).toContain(want);
  });

  it("requires a tenant and a supported content type", async () => {
    const none = await post(testBench(), "", { "x-scope-orgid": "" });
    expect(none).toMatchObject({ statusCode: 401 });
    expect(none.json()).toMatchObject({
      code: "unauthenticated",
      message: expect.stringContaining("X-Scope-OrgID"),
    });
    expect(await post(testBench(), "x", { "content-type": "text/plain" })).toMatchObject({ statusCode: 415 });
  });
});

describe("OTLP as an RPC", () => {
  function clientOf({ distributor, delay }: TestBench): Client<typeof ProfilesService> {
    const asAcme: Interceptor = (next) => (request) => {
      request.contextValues.set(tenantsKey, ["acme"]);
      return next(request);
    };
    const transport = createRouterTransport(
      (router) => mountServices(router, [exportService(distributor, delay)], 1e6),
      {
        router: { interceptors: [errorInterceptor(noopLogger), asAcme] },
      },
    );
    return createClient(ProfilesService, transport);
  }

  it("stores an export", async () => {
    const bench = testBench();
    const { partialSuccess } = await clientOf(bench).export(
      exportOf([cpuProfile, { ...cpuProfile, period: 20n }]),
    );
    expect(partialSuccess).toBeUndefined();
    expect(bench.writer.columns[0]?.rows.count).toBe(2);
  });

  it("applies the artificial delay to its response", async () => {
    const limits = { ingestionArtificialDelayMs: 10_000 };
    const bench = testBench({ limits, settings: { pushTimeoutMs: 60_000 } });
    const sleeping = bench.clock.nextSleepMs((ms) => ms <= 11_000);
    const header = Promise.withResolvers<Headers>();
    const response = clientOf(bench).export(exportOf([cpuProfile]), { onHeader: header.resolve });
    const delayMs = await sleeping;
    bench.clock.jump(delayMs);
    await response;
    expect((await header.promise).get("server-timing")).toBe(`artificial_delay;dur=${delayMs}`);
  });

  it("reports rejected profiles", async () => {
    const { partialSuccess } = await clientOf(testBench()).export(exportOf([cpuProfile, tooOld]));
    expect(partialSuccess?.rejectedProfiles).toBe(1n);
    await expect(clientOf(testBench()).export(exportOf([tooOld]))).rejects.toMatchObject({
      code: Code.InvalidArgument,
    });
  });

  it("reports failing writers", async () => {
    const bench = testBench();
    bench.writer.fail(new UnavailableError("no"));
    await expect(clientOf(bench).export(exportOf([cpuProfile]))).rejects.toMatchObject({
      code: Code.Unavailable,
    });
  });
});

describe("an export above the limit of active series", () => {
  it("is stored except for services with new series, and returns an error", async () => {
    const bench = testBench({ limits: { maxActiveSeriesPerTenant: 1 } });
    const [api, db] = [exportOf([cpuProfile]), exportOf([cpuProfile], "db")];
    const both = { ...api, resourceProfiles: [...api.resourceProfiles, ...db.resourceProfiles] };
    const response = await post(bench, binary(both));
    expect(response.statusCode).toBe(429);
    expect(statusOf(response.rawPayload).message).toContain("too many active series");
    expect(bench.writer.services).toEqual(["api"]);
    expect(await bench.metric('discarded_samples_total{reason="series_limit",tenant="acme"}')).toBe(1);
  });
});

describe("usage groups of an export", () => {
  const usageGroups = { web: '{service_name="api"}' };
  const sent = exportOf([cpuProfile, { ...cpuProfile, timeUnixNano: NOW_NANOS - 1n }]);
  const quota = {
    period_type: "hour",
    period_limit_mb: 1,
    limit_reset_time: NOW_MS / 1000 + 90,
    limit_reached: false,
    sampling: { num_requests: 0, period: "1m" },
    usage_groups: { web: { period_limit_mb: 1024, limit_reached: true } },
  } as const;

  it("divide its size among them", async () => {
    const bench = testBench({ limits: { usageGroups } });
    expect((await post(bench, binary(sent))).statusCode).toBe(200);
    const series =
      'usage_group_received_decompressed_total{type="process_cpu",tenant="acme",usage_group="web"}';
    expect(Math.abs((await bench.metric(series))! - binary(sent).length)).toBeLessThanOrEqual(1);
  });

  it("count as other if the tenant has none", async () => {
    const bench = testBench();
    await post(bench, binary(sent));
    const series = 'usage_group_received_decompressed_total{type="otlp",tenant="acme",usage_group="other"}';
    expect(await bench.metric(series)).toBe(binary(sent).length);
  });

  it("are sampled", async () => {
    const limits = { usageGroups, samplingRules: { usage_groups: { web: { probability: 0 } } } };
    const bench = testBench({ limits });
    expect((await post(bench, binary(sent))).statusCode).toBe(200);
    expect(bench.writer.requests).toEqual([]);
    const series = 'discarded_samples_total{reason="dropped_by_sampling_rules",tenant="acme"}';
    expect(await bench.metric(series)).toBe(2);
  });

  it("keep the totals if the tenant wants them", async () => {
    const samplingRules = { usage_groups: { web: { probability: 0 } } };
    const bench = testBench({ limits: { usageGroups, samplingRules, keepStrippedProfiles: true } });
    await post(bench, binary(sent));
    const [columns] = bench.writer.columns;
    expect([...columns!.samples.stacktrace]).toEqual([0, 0]);
    expect([...columns!.rows.total.low]).toEqual([7, 7]);
    expect(columns!.series[0]!.labels).toContainEqual({ name: "__sampled__", value: "true" });
  });

  it("are rejected above their quota", async () => {
    const bench = testBench({ limits: { usageGroups, ingestionLimit: quota } });
    const response = await post(bench, binary(sent));
    expect(response.statusCode).toBe(429);
    expect(statusOf(response.rawPayload).message).toContain("of usage group web reached");
    expect(bench.writer.requests).toEqual([]);
  });

  it("do not affect other services when above their quota", async () => {
    const bench = testBench({ limits: { usageGroups, ingestionLimit: quota } });
    const other = exportOf([cpuProfile], "db");
    const both = { ...sent, resourceProfiles: [...sent.resourceProfiles, ...other.resourceProfiles] };
    const response = await post(bench, binary(both));
    expect(response.statusCode).toBe(200);
    const decoded = fromBinary(ExportProfilesServiceResponseSchema, response.rawPayload);
    expect(decoded.partialSuccess?.rejectedProfiles).toBe(2n);
    expect(bench.writer.services).toEqual(["db"]);
  });

  it("are admitted above their quota if the request is in the sample", async () => {
    const ingestionLimit = { ...quota, sampling: { num_requests: 1, period: "1m" } };
    const bench = testBench({ limits: { usageGroups, ingestionLimit } });
    const statuses = [await post(bench, binary(sent)), await post(bench, binary(sent))];
    expect(statuses.map(({ statusCode }) => statusCode)).toEqual([200, 429]);
  });
});

// With `?seconds=`, Go stamps allocations and locks with their end, and CPU time with its start.
it.each([
  { type: "alloc_space", scope: "pprofreceiver/httpclientscraper", startMs: NOW_MS - 30_000 },
  { type: "cpu", scope: "pprofreceiver/httpclientscraper", startMs: NOW_MS },
  { type: "alloc_space", scope: "other", startMs: NOW_MS },
])("stores $type from the scope $scope at its start", async ({ type, scope, startMs }) => {
  const sent = exportOf([{ ...cpuProfile, durationNano: 30_000_000_000n }]);
  sent.dictionary!.stringTable = sent.dictionary!.stringTable.with(1, type);
  const scoped = {
    scopeProfiles: [
      { scope: { name: scope }, profiles: sent.resourceProfiles[0]!.scopeProfiles[0]!.profiles },
    ],
  };
  const bench = testBench();
  const request = { resourceProfiles: [scoped], dictionary: sent.dictionary! };
  await post(bench, binary(create(ExportProfilesServiceRequestSchema, request)));
  expect(bench.writer.columns.map(({ rows }) => rows.timeMs[0])).toEqual([startMs]);
});
