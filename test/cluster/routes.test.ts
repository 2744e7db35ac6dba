import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { DistributorService, distributorSettings } from "@hearth/distributor";
import { QueryFrontendService, queryFrontendSettings } from "@hearth/query-frontend";
import { methodPath, type ServiceRegistration } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { fastify } from "fastify";

import { clientFeatures } from "../../services/tenant-api/src/client-features.ts";
import { loadRoutes, routeOf } from "./routes.ts";

const routes = loadRoutes();
/**
 * Returns just enough dependencies to construct a service. The other dependencies can be omitted
 * because these tests never send a request.
 */
const deps = () => ({ clock: systemClock, registry: new MetricRegistry(), logger: noopLogger }) as never;

describe("the chart's route table", () => {
  it.each([
    { name: "distributor", create: () => new DistributorService(defaultsOf(distributorSettings), deps()) },
    {
      name: "query-frontend",
      create: () => new QueryFrontendService(defaultsOf(queryFrontendSettings), deps()),
    },
  ])("leads to every route and RPC of the $name", async ({ name, create }) => {
    await using service = create();
    await using app = fastify();
    const paths: string[] = [];
    app.addHook("onRoute", ({ url }) => void paths.push(url));
    await service.registerRoutes(app);
    await app.ready();
    const more = "operatorServices" in service ? [...service.operatorServices, ...clientFeatures()] : [];
    const rpcs = rpcPaths([...service.services, ...more]);

    expect(paths.length).toBeGreaterThan(2);
    expect([...paths, ...rpcs].filter((path) => routeOf(routes, path).service !== name)).toEqual([]);
    expect(rpcs.filter((path) => !routeOf(routes, path).grpc)).toEqual([]);
  });
});

function rpcPaths(registrations: readonly ServiceRegistration[]): string[] {
  return registrations.flatMap(({ service }) => service.methods.map(methodPath));
}
