import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { DistributorService, distributorSettings } from "@hearth/distributor";
import { FindingsService, findingsSettings } from "@hearth/findings-service";
import { QueryFrontendService, queryFrontendSettings } from "@hearth/query-frontend";
import { methodPath, type ServiceRegistration } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { clientFeatures, TenantApiService, vcsSettings } from "@hearth/tenant-api";
import { Threads } from "@hearth/worker-pool";
import { fastify } from "fastify";

import { loadRoutes, routeOf } from "./routes.ts";

const routes = loadRoutes();
/**
 * Returns just enough dependencies to construct a service. The other dependencies can be omitted
 * because these tests never send a request.
 */
const deps = (more = {}) =>
  ({
    clock: systemClock,
    registry: new MetricRegistry(),
    logger: noopLogger,
    threads: { maxThreads: 1 },
    tenantDeletions: { register() {} },
    ...more,
  }) as never;

describe("the chart's route table", () => {
  it.each([
    { name: "distributor", create: () => new DistributorService(defaultsOf(distributorSettings), deps()) },
    {
      name: "query-frontend",
      create: () => {
        const { handlers } = new FindingsService(
          { ...defaultsOf(findingsSettings), queryTimeoutMs: 1 },
          deps(),
        );
        return new QueryFrontendService(defaultsOf(queryFrontendSettings), deps({ addon: handlers }));
      },
    },
  ])("leads to every route and RPC of the $name", async ({ name, create }) => {
    await using service = create();
    await using app = fastify();
    const paths: string[] = [];
    app.addHook("onRoute", ({ url }) => void paths.push(url));
    await service.registerRoutes(app);
    await app.ready();
    const rpcs = rpcPaths(service.services);

    expect(paths.length).toBeGreaterThan(2);
    expect([...paths, ...rpcs].filter((path) => routeOf(routes, path).service !== name)).toEqual([]);
    expect(rpcs.filter((path) => !routeOf(routes, path).grpc)).toEqual([]);
  });

  it("leads to the query frontend for every RPC of the tenant API", async () => {
    await using threads = new Threads({ role: "test", maxThreads: 1, idleTimeoutMs: 1 });
    const api = new TenantApiService({ vcs: defaultsOf(vcsSettings), threads } as never);
    const rpcs = rpcPaths([...api.services, ...api.operatorServices, ...clientFeatures({ hasRuler: false })]);
    const misrouted = rpcs.filter((path) => {
      const { service, grpc } = routeOf(routes, path);
      return service !== "query-frontend" || !grpc;
    });

    expect(rpcs.length).toBeGreaterThan(10);
    expect(misrouted).toEqual([]);
  });
});

function rpcPaths(registrations: readonly ServiceRegistration[]): string[] {
  return registrations.flatMap(({ service }) => service.methods.map(methodPath));
}
