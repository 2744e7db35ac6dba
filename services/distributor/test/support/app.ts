import { identifyCaller, plainErrorHandler } from "@hearth/server";
import { noopLogger } from "@hearth/telemetry";
import { TENANT_HEADER } from "@hearth/tenancy";
import { fastify, type FastifyInstance } from "fastify";

import { registerIngestRoutes } from "../../src/receive/ingest/ingest-route.ts";
import { registerOtlpRoutes } from "../../src/receive/otlp/otlp-routes.ts";
import type { TestBench } from "./fakes.ts";

/**
 * Creates a Fastify app with the distributor's HTTP routes. Tests call it through `inject`, so it
 * does not need to listen on a port.
 */
export async function testApp({ distributor, clock, delay }: TestBench): Promise<FastifyInstance> {
  const app = appForTenant(undefined);
  app.setErrorHandler(plainErrorHandler(noopLogger));
  await registerIngestRoutes(app, { distributor, clock, delay });
  await registerOtlpRoutes(app, { distributor, delay });
  return app;
}

/** Creates an empty app that identifies callers. Requests without a tenant belong to `tenant`. */
export function appForTenant(tenant: string | undefined): FastifyInstance {
  return fastify({ logger: false, bodyLimit: 8 * 2 ** 20 }).addHook("onRequest", async ({ raw }) => {
    raw.headers[TENANT_HEADER] ??= tenant;
    identifyCaller(raw, { multitenancyEnabled: true });
  });
}
