/** Tests that the artificial response delay applies to every endpoint that receives profiles. */
import { createClient, type Interceptor } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { CanceledError, UnavailableError } from "@hearth/errors";
import { fixedLimits } from "@hearth/limits/testing";
import { PusherService } from "@hearth/proto/push/v1";
import { errorInterceptor, inProcessTransport, tenantsKey } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { FastifyInstance, LightMyRequestResponse } from "fastify";
import { ManualClock } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import { DistributorService, distributorSettings } from "../src/index.ts";
import { testApp, appForTenant } from "./support/app.ts";
import {
  defaultTenantLimits,
  fakeRouter,
  FakeWriter,
  NOW_MS,
  pushedCpu,
  signal,
  testBench,
  type TestBench,
  totalsInMemory,
} from "./support/fakes.ts";

const limits = { ingestionArtificialDelayMs: 10_000 };
/**
 * The push timeout is set well above the artificial delay so that tests can tell the two timers
 * apart.
 */
const settings = { pushTimeoutMs: 60_000 };

/**
 * Returns whether `ms` is within 10% of the configured delay. The tolerance allows for the jitter
 * that the distributor adds to keep clients from synchronizing.
 */
const isNearTarget = (ms: number): boolean => ms >= 9000 && ms <= 11_000;

const ingest = (
  app: FastifyInstance,
  body = Buffer.from(pushedCpu("api").body),
): Promise<LightMyRequestResponse> =>
  app.inject({
    method: "POST",
    url: "/ingest?name=api&format=pprof",
    headers: { "x-scope-orgid": "acme", "content-type": "application/octet-stream" },
    payload: body,
  });

const exportNothing = (app: FastifyInstance): Promise<LightMyRequestResponse> =>
  app.inject({
    method: "POST",
    url: "/v1development/profiles",
    headers: { "x-scope-orgid": "acme", "content-type": "application/json" },
    payload: "{}",
  });

describe("the artificial delay", () => {
  it.each([
    { name: "/ingest", send: ingest },
    { name: "OTLP over HTTP", send: exportNothing },
  ])("delays responses of $name and reports the delay", async ({ send }) => {
    const bench = testBench({ limits, settings });
    const sleeping = bench.clock.nextSleepMs(isNearTarget);
    const response = send(await testApp(bench));
    const delayMs = await sleeping;
    bench.clock.jump(delayMs);
    const { statusCode, headers } = await response;
    expect(statusCode).toBe(200);
    expect(headers["server-timing"]).toBe(`artificial_delay;dur=${delayMs}`);
  });

  it("does not delay responses of tenants without one", async () => {
    const { statusCode, headers } = await ingest(await testApp(testBench()));
    expect(statusCode).toBe(200);
    expect(headers["server-timing"]).toBeUndefined();
  });

  it.each([
    { name: "of the client", prepare: () => undefined, body: Buffer.from("no profile"), want: 422 },
    {
      name: "of a writer",
      prepare: ({ writer }: TestBench) => writer.fail(new UnavailableError("no")),
      body: undefined,
      want: 503,
    },
  ])("does not delay errors: $name", async ({ prepare, body, want }) => {
    const bench = testBench({ limits, settings });
    prepare(bench);
    const { statusCode, headers } = await ingest(await testApp(bench), body);
    expect(statusCode).toBe(want);
    expect(headers["server-timing"]).toBeUndefined();
  });

  it("includes the time for storing the profile", async () => {
    const bench = testBench({ limits, settings });
    const app = await testApp(bench);
    const { handler } = bench.writer;
    bench.writer.handler = (request, aborts) => {
      bench.clock.jump(8000);
      return handler(request, aborts);
    };
    const sleeping = bench.clock.nextSleepMs((ms) => isNearTarget(ms + 8000));
    const response = ingest(app);
    const delayMs = await sleeping;
    bench.clock.jump(delayMs);
    expect((await response).statusCode).toBe(200);
  });

  it("ends when the client disconnects or the server stops", async () => {
    const bench = testBench({ limits, settings });
    const client = new AbortController();
    const delayed = { tenant: "acme", startMs: 0, setHeader: () => undefined };
    const first = bench.delay.wait({ ...delayed, signal: client.signal });
    client.abort(new CanceledError("client disconnected"));
    await first;
    const second = bench.delay.wait({ ...delayed, signal });
    bench.stop();
    await second;
    expect(bench.clock.sleepersMs).toEqual([]);
  });
});

describe("the distributor with an artificial delay", () => {
  const start = (): { service: DistributorService; clock: ManualClock } => {
    const clock = new ManualClock(NOW_MS);
    const service = new DistributorService(
      { ...defaultsOf(distributorSettings), ...settings, maxGroupWaitMs: 0 },
      {
        threads: new Threads({ role: "ingest", maxThreads: 1 }),
        uploadedTotals: totalsInMemory(),
        router: fakeRouter([new FakeWriter()]),
        limits: fixedLimits({ ...defaultTenantLimits, ...limits }),
        clock,
        random: seededRandom(7),
        registry: new MetricRegistry(),
      },
    );
    return { service, clock };
  };

  it("delays responses of Push and reports the delay", async () => {
    const { service, clock } = start();
    await using _ = service;
    const asTenant: Interceptor = (next) => (request) => {
      request.contextValues.set(tenantsKey, ["acme"]);
      return next(request);
    };
    const transport = inProcessTransport(service.services, [errorInterceptor(noopLogger), asTenant]);
    const { labels, body } = pushedCpu("api");
    const sleeping = clock.nextSleepMs(isNearTarget);
    const header = Promise.withResolvers<Headers>();
    const response = createClient(PusherService, transport).push(
      { series: [{ labels: [...labels], samples: [{ rawProfile: body }] }] },
      { onHeader: header.resolve },
    );
    const delayMs = await sleeping;
    clock.jump(delayMs);
    await response;
    expect((await header.promise).get("server-timing")).toBe(`artificial_delay;dur=${delayMs}`);
  });

  it("does not keep a closing server waiting", async () => {
    const { service, clock } = start();
    await using _ = service;
    const app = appForTenant("acme");
    await app.register(async (scope) => service.registerRoutes(scope));
    await app.ready();
    const sleeping = clock.nextSleepMs(isNearTarget);
    const response = ingest(app);
    await sleeping;
    await app.close();
    expect((await response).statusCode).toBe(200);
  });
});
