import { setMaxListeners } from "node:events";
import { arrivalsService } from "@hearth/distributor";
import type { Routes } from "@hearth/server";
import type { LimitsSource } from "@hearth/tenant-config/limits";
import type { ProcessContext } from "../process-context.ts";
import { clusterService } from "../../../console/src/status/cluster-service.ts";
import { discoverDistributors } from "./discover-distributors.ts";
import { limitsService } from "../../../console/src/status/limits-service.ts";
import { internalPart, type Part } from "./part.ts";

/** Starts the APIs behind the Server view. They run next to the query frontend. */
export async function startStatusApis(context: ProcessContext, limits: LimitsSource): Promise<Part> {
  const closing = new AbortController();
  // Every call to another process listens to this signal, so lift Node's limit on listeners.
  setMaxListeners(0, closing.signal);
  const distributors = await discoverDistributors(context);
  const routes: Routes = (app) => {
    app.get("/arrivals", (_, reply) => reply.redirect("status"));
    // The server waits for open requests when it closes, so the streams have to end first.
    app.addHook("preClose", async () => closing.abort());
  };
  return {
    ...internalPart(),
    publicServices: [
      arrivalsService(
        { clock: context.clock, distributors, closing: closing.signal },
        context.tenantDeletions,
      ),
      limitsService(limits),
    ],
    routes: [routes],
    operatorServices: [await clusterService(context, closing.signal)],
  };
}
