/**
 * Runs a distributor with a worker thread behind a real server, because many requests are rejected
 * before they reach the distributor. Only the clock and the segment writers are fakes.
 */
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { buffer } from "node:stream/consumers";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { afterAll, beforeAll } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import type { TenantLimits } from "@hearth/limits";
import type { Arrival } from "@hearth/proto/hearth/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { createServer, defaultLimits, HealthStatus } from "@hearth/server";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { TENANT_HEADER } from "@hearth/tenancy";
import { ManualClock } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import { ArrivalCollector } from "../../src/arrivals/arrival-collector.ts";
import type { DistributorSettings } from "../../src/config.ts";
import { DistributorService, distributorSettings } from "../../src/index.ts";
import { defaultTenantLimits, fakeRouter, FakeWriter, NOW_MS, totalsInMemory } from "./fakes.ts";

export const PUSH = "/push.v1.PusherService/Push";
export const EXPORT = "/opentelemetry.proto.collector.profiles.v1development.ProfilesService/Export";
/** The size limit of a Push message, and of any HTTP body. */
export const READ_MAX_BYTES = 512 << 10;

export interface Sent {
  readonly path: string;
  readonly type: string;
  readonly body: Uint8Array;
  readonly headers?: Record<string, string>;
}

export interface RawResponse {
  readonly status: number;
  /** The response's headers and trailers. */
  readonly headers: Headers;
  readonly body: Uint8Array;
}

export interface TestTenant {
  readonly name: string;
  readonly writer: FakeWriter;
  /** Sends a request, and waits until its arrivals are recorded. Send one request at a time. */
  send(sent: Sent, signal?: AbortSignal): Promise<RawResponse>;
  /** Resolves when the latest request ends. Its arrivals are then recorded, unless it is still being stored. */
  recorded(): Promise<void>;
  arrivals(): Promise<Arrival[]>;
}

export interface TestServer {
  readonly clock: ManualClock;
  readonly registry: MetricRegistry;
  readonly collector: ArrivalCollector;
  newTenant(limits?: Partial<TenantLimits>): TestTenant;
}

/** Creates a server that runs for all tests of the calling file. */
export function testServer(settings: Partial<DistributorSettings> = {}): TestServer {
  const clock = new ManualClock(NOW_MS);
  const registry = new MetricRegistry();
  const tenants = new Map<string, { limits: TenantLimits; writer: FakeWriter }>();
  let ended = Promise.withResolvers<void>();
  const service = new DistributorService(
    { ...defaultsOf(distributorSettings), maxGroupWaitMs: 0, ...settings },
    {
      threads: new Threads({ role: "ingest", maxThreads: 1 }),
      router: fakeRouter([
        { push: (request, signal) => tenants.get(request.tenant!)!.writer.push(request, signal) },
      ]),
      limits: { limitsFor: (tenant) => tenants.get(tenant)?.limits ?? defaultTenantLimits },
      clock,
      random: seededRandom(7),
      uploadedTotals: totalsInMemory(),
      registry,
    },
  );
  const server = createServer(
    {
      host: "127.0.0.1",
      port: 0,
      pathPrefix: "/prefix",
      limits: defaultLimits,
      readMaxBytes: READ_MAX_BYTES,
      maxCallMs: 3_600_000,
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
  const transport = inProcessTransport([service.arrivals.serve({ register() {}, async catchUp() {} })], []);
  const members = [{ address: "own", transport }];
  const collector = new ArrivalCollector({ clock, distributors: () => ({ members }) });

  beforeAll(async () => {
    await server.listen();
  }, 60_000);
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    await service[Symbol.asyncDispose]();
  });

  function newTenant(limits: Partial<TenantLimits> = {}): TestTenant {
    const name = `tenant-${tenants.size}`;
    const writer = new FakeWriter();
    tenants.set(name, { limits: { ...defaultTenantLimits, ...limits }, writer });
    return {
      name,
      writer,
      async send(sent, signal) {
        ended = Promise.withResolvers();
        const headers = { "user-agent": "agent/1", [TENANT_HEADER]: name, ...sent.headers };
        const response = await send(server.port, { ...sent, headers }, signal);
        await ended.promise;
        return response;
      },
      recorded: () => ended.promise,
      arrivals: async () => (await collector.list(name)).arrivals,
    };
  }
  return { clock, registry, collector, newTenant };
}

async function send(port: number, { path, type, ...sent }: Sent, signal?: AbortSignal): Promise<RawResponse> {
  const origin = `http://127.0.0.1:${port}`;
  const headers = { "content-type": type, ...sent.headers };
  const body = type.includes("grpc") ? encodeEnvelope(0, sent.body) : sent.body;
  if (type !== "application/grpc") {
    const response = await fetch(`${origin}/prefix${path}`, {
      method: "POST",
      headers,
      body,
      signal: signal ?? null,
    });
    return { status: response.status, headers: response.headers, body: await response.bytes() };
  }
  const session = connect(origin);
  const stream = session.request({ ":method": "POST", ":path": `/prefix${path}`, ...headers });
  signal?.addEventListener("abort", () => stream.close(constants.NGHTTP2_CANCEL));
  const received: Record<string, unknown> = {};
  for (const event of ["response", "trailers"]) stream.on(event, (more) => Object.assign(received, more));
  const [content] = await Promise.all([buffer(stream.end(body)), once(stream, "close")]).finally(() =>
    session.close(),
  );
  const fields = Object.entries(received).filter(([name]) => !name.startsWith(":"));
  return {
    status: Number(received[":status"]),
    headers: new Headers(fields.map(([name, value]) => [name, String(value)])),
    body: content,
  };
}
