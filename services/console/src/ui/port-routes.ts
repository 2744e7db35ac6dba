import type { Routes } from "@hearth/server";
import { BundleLoader } from "@hearth/ui";

import { registerAdminHome } from "./operator-routes.ts";
import { registerUiRoutes, registerUiSupport, type UiOptions } from "./ui-routes.ts";

export interface UiDeps extends Omit<UiOptions, "loader"> {
  /** Whether this process serves the APIs that the views need, which a query frontend does. */
  readonly hasViews: boolean;
  /** Whether operator pages are served only on the admin port. */
  readonly isAdminExclusive: boolean;
}

/** Returns the UI's routes for the public port and for the admin port of any process. */
export function uiRoutes({
  hasViews,
  isAdminExclusive,
  ...deps
}: UiDeps): Record<"public" | "admin", Routes> {
  const options = { ...deps, loader: new BundleLoader() };
  return {
    public(app) {
      registerUiSupport(app, options);
      if (hasViews) registerUiRoutes(app, options);
      if (!isAdminExclusive) registerAdminHome(app, { paths: ["/admin"], hasCluster: hasViews });
    },
    admin(app) {
      registerUiSupport(app, options);
      registerAdminHome(app, { paths: ["/", "/admin"], hasCluster: hasViews });
    },
  };
}
