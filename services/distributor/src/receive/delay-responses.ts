import { clientSignal } from "@hearth/server";

import type { FastifyInstance, FastifyRequest } from "fastify";
import { tenantOf, type WriteRouteDeps } from "./write-request.ts";

/** Delays the successful responses of all routes in `scope` by the tenant's artificial delay. */
export function delayResponses(scope: FastifyInstance, deps: WriteRouteDeps): void {
  const startsMs = new WeakMap<FastifyRequest, number>();
  scope.addHook("onRequest", async (request) => {
    startsMs.set(request, deps.delay.start());
  });
  scope.addHook("onSend", async (request, reply) => {
    const startMs = startsMs.get(request);
    if (startMs === undefined || reply.statusCode >= 400) return;
    await deps.delay.wait({
      tenant: tenantOf(request),
      startMs,
      signal: clientSignal(reply),
      setHeader: (name, value) => void reply.header(name, value),
    });
  });
}
