import { identifyCaller, plainErrorHandler } from "@hearth/server";
import { noopLogger } from "@hearth/telemetry";
import { fastify, type FastifyInstance } from "fastify";

import type { QueryFrontend } from "../src/query-frontend.ts";
import { type AddonRoutes, registerRenderRoutes } from "../src/http/routes.ts";

/** Creates a multi-tenant app with the plain query routes, to be called through `inject`. */
export function renderApp(frontend: QueryFrontend, added?: AddonRoutes): FastifyInstance {
  const app = fastify();
  app.addHook("onRequest", async ({ raw }) => void identifyCaller(raw, { multitenancyEnabled: true }));
  app.setErrorHandler(plainErrorHandler(noopLogger));
  registerRenderRoutes(app, frontend, added);
  return app;
}
