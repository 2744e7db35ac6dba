/**
 * Tests the whole distributor service, with real worker threads, through its RPC and HTTP routes.
 */
import { gzipSync } from "node:zlib";
import { createClient, type Interceptor } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { Code } from "@hearth/errors";
import { limitsSettings } from "@hearth/limits";
import { fixedLimits } from "@hearth/limits/testing";
import { decodeProfileColumns, encodeProfileColumns } from "@hearth/profile";
import { PusherService } from "@hearth/proto/push/v1";
import { errorInterceptor, inProcessTransport, tenantsKey } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { buildProfileColumns, ManualClock, sketchRows } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import { DistributorService, distributorSettings } from "../src/index.ts";
import { PoolPreparer } from "../src/prepare/worker/preparer.ts";
import { appForTenant } from "./support/app.ts";
import { fakeRouter, FakeWriter, NOW_MS, pushedCpu, signal, totalsInMemory } from "./support/fakes.ts";

describe("DistributorService", () => {
  let service: DistributorService;
  let writer: FakeWriter;

  beforeEach(() => {
    writer = new FakeWriter();
    service = new DistributorService(
      { ...defaultsOf(distributorSettings), maxGroupWaitMs: 0, pushTimeoutMs: 60_000 },
      {
        threads: new Threads({ role: "ingest", maxThreads: 1 }),
        uploadedTotals: totalsInMemory(),
        router: fakeRouter([writer]),
        limits: fixedLimits(defaultsOf(limitsSettings)),
        clock: new ManualClock(NOW_MS),
        random: seededRandom(7),
        registry: new MetricRegistry(),
      },
    );
  });
  afterEach(() => service[Symbol.asyncDispose]());

  const clientFor = (tenants: readonly string[]) => {
    const asTenants: Interceptor = (next) => (request) => {
      request.contextValues.set(tenantsKey, tenants);
      return next(request);
    };
    return createClient(
      PusherService,
      inProcessTransport(service.services, [errorInterceptor(noopLogger), asTenants]),
    );
  };

  it("prepares profiles in threads without changing the request", async () => {
    const { labels, body } = pushedCpu("api");
    // Put both profiles in the same buffer, as they would be in a decoded request.
    const request = Buffer.concat([body, gzipSync(body)]);
    const samples = [request.subarray(0, body.length), request.subarray(body.length)].map((rawProfile) => ({
      rawProfile,
    }));
    await clientFor(["acme"]).push({ series: [{ labels: [...labels], samples }] });
    expect(writer.columns.map(({ rows }) => rows.count)).toEqual([1, 1]);
    expect(request.subarray(0, body.length)).toEqual(Buffer.from(body));
  });

  it("accepts a push for exactly one tenant", async () => {
    await expect(clientFor(["one", "two"]).push({ series: [] })).rejects.toMatchObject({
      code: Code.Unauthenticated,
      message: expect.stringMatching(/^multiple org IDs present: .*single tenant/),
    });
  });

  it("serves /ingest, whose bodies are Node.js buffers", async () => {
    const app = appForTenant("acme");
    await service.registerRoutes(app);
    const sent = {
      method: "POST",
      url: "/ingest?name=api&format=pprof",
      payload: Buffer.from(pushedCpu("api").body),
    } as const;
    const headers = { "content-type": "application/octet-stream" };
    const responses = await Promise.all([app.inject({ ...sent, headers }), app.inject({ ...sent, headers })]);
    expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200]);
    expect(writer.services).toEqual(["api", "api"]);
  });
});

describe("summing profiles in threads", () => {
  it("does not change its input", async () => {
    await using threads = new Threads({ role: "ingest", maxThreads: 1, idleTimeoutMs: 10_000 });
    await using preparer = new PoolPreparer({ maxQueued: 1 }, threads);
    const row = { labels: { pod: "a" }, timeMs: NOW_MS, samples: [["main", 5n]] } as const;
    const parts = [1, 2].map((id) => encodeProfileColumns(buildProfileColumns([{ ...row, id }])));
    const before = parts.map((part) => part.slice());
    const merged = decodeProfileColumns(await preparer.sumProfiles(parts, signal));
    expect(sketchRows(merged)).toMatchObject([{ labels: { pod: "a" }, samples: [["main", 10n]] }]);
    expect(parts).toEqual(before);
  });
});
