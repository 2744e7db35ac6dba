import type { Routes } from "@hearth/server";
import type { LimitsSource } from "@hearth/tenant-config/limits";
import { BundleLoader } from "@hearth/ui";

import type { ProcessContext } from "../../../standalone/src/process-context.ts";
import { registerAdminHome } from "./operator-routes.ts";
import { registerUiRoutes, registerUiSupport } from "./ui-routes.ts";

/** Returns the UI's routes for the public port and for the admin port. */
export function uiRoutes(context: ProcessContext, limits: LimitsSource): Record<"public" | "admin", Routes> {
  const { adminServer, process, server } = context.settings;
  const hasFrontend = context.runs("query-frontend");
  const options = {
    loader: new BundleLoader(),
    limits,
    multitenancyEnabled: process.multitenancyEnabled,
    baseUrl: server.baseUrl,
  };
  return {
    public(app) {
      registerUiSupport(app, options);
      if (hasFrontend) registerUiRoutes(app, options);
      if (adminServer.mode !== "exclusive")
        registerAdminHome(app, { paths: ["/admin"], hasCluster: hasFrontend });
    },
    admin(app) {
      registerUiSupport(app, options);
      registerAdminHome(app, { paths: ["/", "/admin"], hasCluster: hasFrontend });
    },
  };
}
