/**
 * Tests which arrivals are recorded for a request. The tests use a real server, because many
 * requests are refused before they reach the distributor.
 */
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { inspect } from "node:util";
import { create, toBinary } from "@bufbuild/protobuf";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import { ArrivalOutcome, type Arrival } from "@hearth/proto/hearth/v1";
import { ExportProfilesServiceRequestSchema } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { createServer, defaultLimits, HealthStatus } from "@hearth/server";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { TENANT_HEADER } from "@hearth/tenancy";
import type { TenantLimits } from "@hearth/tenant-config/limits";

import { RateLimiter } from "../src/admit/rate-limiter.ts";
import { ArrivalCollector } from "../src/arrivals/arrival-collector.ts";
import { explain } from "../src/arrivals/reasons.ts";
import { DistributorService, distributorSettings } from "../src/index.ts";
import type { PushedProfile } from "../src/prepare/pprof/index.ts";
import {
  defaultTenantLimits,
  FakeWriter,
  fakeRouter,
  ManualClock,
  NOW_MS,
  NOW_NANOS,
  pushedCpu,
  pushedNameless,
} from "./support/fakes.ts";

const PUSH = "/push.v1.PusherService/Push";
const EXPORT = "/opentelemetry.proto.collector.profiles.v1development.ProfilesService/Export";
const { ACCEPTED, DROPPED, REJECTED } = ArrivalOutcome;

interface Content {
  readonly value?: number;
  readonly timeNanos?: bigint;
}

interface Sent {
  readonly path: string;
  readonly type: string;
  readonly body: Uint8Array;
  readonly headers?: Record<string, string>;
  readonly limits?: Partial<TenantLimits>;
}

function pprofOf({ value = 5, timeNanos = NOW_NANOS }: Content): PushedProfile {
  return pushedCpu("api", { timeNanos, samples: [{ stack: ["work", "main"], values: [value] }] });
}

function pushOf(...profiles: PushedProfile[]): Uint8Array {
  const series = profiles.map(({ labels, body }) => ({
    labels: [...labels],
    samples: [{ rawProfile: body }],
  }));
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series }));
}

function exportOf({ value = 5, timeNanos = NOW_NANOS }: Content, services = ["api"]): Uint8Array {
  const type = { typeStrindex: 1, unitStrindex: 2 };
  const profile = {
    sampleType: type,
    periodType: type,
    timeUnixNano: timeNanos,
    samples: [{ stackIndex: 1, values: [BigInt(value)] }],
  };
  const request = create(ExportProfilesServiceRequestSchema, {
    resourceProfiles: services.map((name) => ({
      resource: {
        attributes: [
          { key: "service.name", value: { value: { case: "stringValue" as const, value: name } } },
        ],
      },
      scopeProfiles: [{ profiles: [profile] }],
    })),
    dictionary: {
      stringTable: ["", "cpu", "nanoseconds", "main"],
      mappingTable: [{}],
      functionTable: [{}, { nameStrindex: 3 }],
      locationTable: [{}, { lines: [{ functionIndex: 1 }] }],
      stackTable: [{}, { locationIndices: [1, 1] }],
    },
  });
  return toBinary(ExportProfilesServiceRequestSchema, request);
}

const clock = new ManualClock();
const registry = new MetricRegistry();
let limits = defaultTenantLimits;
let writer = new FakeWriter();
let ended = Promise.withResolvers<void>();
let tenantCount = 0;

const service = new DistributorService(
  { ...defaultsOf(distributorSettings), workerThreads: 1 },
  {
    router: fakeRouter([{ push: (...call) => writer.push(...call) }]),
    limits: { limitsFor: () => limits },
    clock,
    random: seededRandom(7),
    registry,
  },
);
const server = createServer(
  {
    host: "127.0.0.1",
    port: 0,
    pathPrefix: "/prefix",
    limits: defaultLimits,
    readMaxBytes: 4096,
    maxCallMs: 60_000,
    gracefulShutdownTimeoutMs: 1,
  },
  {
    clock,
    logger: noopLogger,
    metrics: requestMetrics(registry),
    health: new HealthStatus(),
    callers: { multitenancyEnabled: true },
    services: service.services,
    routes: [(app) => service.registerRoutes(app)],
    observer(request, path) {
      const end = service.arrivals.observer(request, path);
      return (failure) => ended.resolve(end?.(failure));
    },
  },
);
const members = [
  {
    address: "own",
    transport: inProcessTransport([service.arrivals.serve({ register() {}, async catchUp() {} })], []),
  },
];
const collector = new ArrivalCollector({ clock, distributors: () => ({ members }) });

beforeAll(() => server.listen());
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await service[Symbol.asyncDispose]();
});

/** Sends a request as a new tenant, and returns all arrivals of that tenant. */
async function arrivalsOf(
  sent: Sent,
  answer?: (client: AbortController) => Promise<never>,
): Promise<Arrival[]> {
  const tenant = `tenant-${++tenantCount}`;
  const client = new AbortController();
  limits = { ...defaultTenantLimits, ...sent.limits };
  ended = Promise.withResolvers();
  writer = new FakeWriter();
  if (answer) writer.answer = () => answer(client);
  await send(sent, tenant, client.signal).catch((error: unknown) => {
    if (!client.signal.aborted) throw error;
  });
  await ended.promise;
  return (await collector.list(tenant)).arrivals;
}

async function send({ path, type, ...sent }: Sent, tenant: string, signal: AbortSignal): Promise<void> {
  const origin = `http://127.0.0.1:${server.port}`;
  const headers = { "content-type": type, "user-agent": "agent/1", [TENANT_HEADER]: tenant, ...sent.headers };
  const body = type.includes("grpc") ? encodeEnvelope(0, sent.body) : sent.body;
  if (type !== "application/grpc") {
    await (await fetch(`${origin}/prefix${path}`, { method: "POST", headers, body, signal })).arrayBuffer();
    return;
  }
  const session = connect(origin);
  const stream = session.request({ ":method": "POST", ":path": `/prefix${path}`, ...headers });
  signal.addEventListener("abort", () => stream.close(constants.NGHTTP2_CANCEL));
  await once(stream.end(body).resume(), "close").finally(() => session.close());
}

const viaPush = {
  endpoint: "push",
  format: "pprof",
  path: PUSH,
  encode: (content: Content) => pushOf(pprofOf(content)),
};
const viaOtlp = { format: "otlp", encode: exportOf };

describe.each([
  { ...viaPush, type: "application/proto" },
  { ...viaPush, type: "application/grpc" },
  { ...viaPush, type: "application/grpc-web" },
  {
    endpoint: "ingest",
    format: "pprof",
    path: "/ingest?name=api&format=pprof",
    type: "application/octet-stream",
    encode: (content: Content) => pprofOf(content).body,
  },
  { ...viaOtlp, endpoint: "otlp-http", path: "/v1development/profiles", type: "application/x-protobuf" },
  { ...viaOtlp, endpoint: "otlp-grpc", path: EXPORT, type: "application/grpc" },
])("arrivals through $endpoint as $type", ({ endpoint, format, path, type, encode }) => {
  const valid = { path, type, body: encode({}) };

  it("describe an accepted profile", async () => {
    expect(
      await arrivalsOf({ ...valid, headers: { "x-forwarded-for": "10.1.2.3, 10.0.0.1" } }),
    ).toMatchObject([
      {
        outcome: ACCEPTED,
        timeMs: BigInt(NOW_MS),
        endpoint,
        format,
        serviceName: "api",
        profileCount: 1n,
        problem: "",
        sender: { address: "127.0.0.1", forwardedFor: "10.1.2.3", userAgent: "agent/1" },
        labels: expect.arrayContaining([expect.objectContaining({ name: "service_name", value: "api" })]),
        profileTypes: [expect.stringContaining(":cpu:nanoseconds")],
      },
    ]);
  }, 60_000);

  it.each<[string, Partial<Sent>, Record<string, unknown>]>([
    [
      "a truncated stack",
      { limits: { maxProfileStacktraceDepth: 1 } },
      { outcome: ACCEPTED, warnings: [expect.stringContaining("deep stacks")] },
    ],
    [
      "an empty profile",
      { body: encode({ value: 0 }) },
      { outcome: DROPPED, reason: "empty", serviceName: "api" },
    ],
    [
      "sampling",
      {
        limits: {
          usageGroups: { all: '{service_name="api"}' },
          samplingRules: { usage_groups: { all: { probability: 0 } } },
        },
      },
      { outcome: DROPPED, reason: "dropped_by_sampling_rules", serviceName: "api" },
    ],
    [
      "relabeling",
      {
        limits: {
          relabelRules: [
            {
              action: "drop",
              source_labels: ["service_name"],
              regex: "api",
              separator: ";",
              modulus: 0,
              target_label: "",
              replacement: "",
            },
          ],
        },
      },
      { outcome: DROPPED, reason: "dropped_by_relabel_rules", serviceName: "api" },
    ],
    [
      "an old profile",
      { body: encode({ timeNanos: NOW_NANOS / 2n }) },
      {
        reason: "not_in_ingestion_window",
        serviceName: "api",
        setting: "-validation.reject-older-than",
        remedy: expect.stringMatching(/^check the sender's clock/),
      },
    ],
    [
      "the size limit",
      { body: Buffer.concat(Array(100).fill(valid.body)), limits: { ingestionBodyLimitMb: 0.001 } },
      { reason: "body_size_limit_exceeded", setting: "-distributor.ingestion-body-limit-mb" },
    ],
    [
      "the burst size",
      { limits: { ingestionRateMb: 1e-6, ingestionBurstSizeMb: 1e-6, maxProfileSizeBytes: 0 } },
      { reason: "rate_limited", setting: "-distributor.ingestion-burst-size-mb" },
    ],
    ["a bad content type", { type: "nonsense" }, { reason: "unsupported_media_type" }],
    [
      "a bad body",
      { body: Uint8Array.of(10, 99) },
      { reason: expect.stringMatching(/^(invalid_request|malformed_profile)$/) },
    ],
    [
      "a foreign web page",
      { headers: { origin: "https://evil.example" } },
      { outcome: REJECTED, setting: "-server.trusted-hosts" },
    ],
  ])("explain %s", async (_, change, want) => {
    expect(await arrivalsOf({ ...valid, ...change })).toMatchObject([want]);
  });

  it("explain that storage is down", async () => {
    expect(await arrivalsOf(valid, () => Promise.reject(new UnavailableError("no bucket")))).toMatchObject([
      {
        outcome: REJECTED,
        reason: "unavailable",
        serviceName: "api",
        remedy: expect.stringContaining("storage"),
      },
    ]);
  });

  it("do not claim success if the sender gave up", async () => {
    const arrivals = await arrivalsOf(valid, async (client) => {
      client.abort();
      await ended.promise;
      throw new UnavailableError("too late");
    });
    expect(arrivals).toMatchObject([{ reason: "canceled", serviceName: "api" }]);
  });
});

describe("arrivals", () => {
  it("separate the outcomes within a push", async () => {
    const body = pushOf(pushedCpu("a"), pushedNameless("b"), pushedCpu("a"));
    expect(await arrivalsOf({ path: PUSH, type: "application/proto", body })).toMatchObject([
      { serviceName: "b", reason: "invalid_labels" },
      { serviceName: "a", outcome: ACCEPTED, profileCount: 2n },
    ]);
  });

  it("separate the outcomes within an export", async () => {
    const sent = { path: EXPORT, type: "application/grpc", body: exportOf({}, ["a", "b", "a"]) };
    expect(await arrivalsOf({ ...sent, limits: { maxActiveSeriesPerTenant: 1 } })).toMatchObject([
      { serviceName: "b", reason: "series_limit", setting: "-distributor.max-active-series-per-tenant" },
      { serviceName: "a", outcome: ACCEPTED, profileCount: 2n },
    ]);
  });

  it.each([
    { body: "main;work 1\n", want: { outcome: ACCEPTED, format: "folded" } },
    { body: "main;work 0\n", want: { reason: "empty" } },
    { body: "", want: { reason: "empty" } },
    { body: "FLR\0\0\x02\0\0", want: { reason: "malformed_profile", format: "jfr" } },
  ])("describe a recording: $want", async ({ body, want }) => {
    const sent = { path: "/ingest?name=api&sampleRate=x", type: "text/plain", body: Buffer.from(body) };
    const warnings = expect.arrayContaining([expect.stringContaining("sampleRate=x")]);
    expect(await arrivalsOf(sent)).toMatchObject([{ ...want, serviceName: "api", warnings }]);
  });

  it("include errors that Connect raises by itself", async () => {
    const sent = { path: PUSH, type: "application/json", body: Buffer.from("{}") };
    expect(await arrivalsOf({ ...sent, headers: { "content-encoding": "lzma" } })).toMatchObject([
      { reason: "unsupported_media_type" },
    ]);
  });

  it("show an invalid name, but no credentials", async () => {
    const headers = { authorization: "Bearer secret", cookie: "secret", "x-forwarded-for": "secret" };
    const arrivals = await arrivalsOf({
      path: "/ingest?name=my+app&token=secret",
      type: "text/plain",
      body: Buffer.from("a 1"),
      headers,
    });
    expect(arrivals).toMatchObject([
      { serviceName: "my app", reason: "invalid_labels", remedy: expect.stringMatching(/^use letters/) },
    ]);
    expect(inspect(arrivals, { depth: null })).not.toContain("secret");
  });

  it("only count a request without a tenant", async () => {
    const sent = { path: PUSH, type: "application/proto", body: pushOf(pushedCpu("a")) };
    await arrivalsOf({ ...sent, headers: { [TENANT_HEADER]: "one|two" } });
    for (const tenant of ["", "one", "anonymous"])
      expect((await collector.list(tenant)).arrivals).toEqual([]);
    expect((await registry.expose()).body).toContain(
      'pyroscope_distributor_arrivals_total{outcome="rejected",reason="no_tenant",tenant=""} 1\n',
    );
  });
});

describe("explain", () => {
  it("names the rate if a request would fit into the burst", () => {
    const limiter = new RateLimiter({ clock: new ManualClock() });
    const rate = { ingestionRateMb: 1, ingestionBurstSizeMb: 1, maxProfileSizeBytes: 0 };
    limiter.take("acme", 2 ** 20, rate);
    let message = "";
    try {
      limiter.take("acme", 1, rate);
    } catch (error) {
      message = (error as Error).message;
    }
    expect(explain("rate_limited", message).setting).toBe("-distributor.ingestion-rate-limit-mb");
  });
});
