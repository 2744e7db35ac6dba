import type { ArrivalCollector } from "@hearth/distributor";
import type { FastifyInstance } from "fastify";
import { sendPage } from "../html/page-responses.ts";
import { tenantsOf } from "../html/page-tenants.ts";
import { renderArrivalsPage } from "./arrivals-page.ts";

/** Serves the page `/arrivals`. */
export function registerArrivalsRoute(
  app: FastifyInstance,
  deps: { readonly collector: ArrivalCollector; readonly multitenancyEnabled: boolean },
): void {
  app.get("/arrivals", async (request, reply) => {
    const tenants = tenantsOf(request, deps.multitenancyEnabled);
    const list = tenants.length === 0 ? undefined : await deps.collector.list(tenants);
    return sendPage(reply.header("Refresh", "10"), renderArrivalsPage(list));
  });
}
