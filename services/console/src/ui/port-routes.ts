import { needs, type Routes } from "@hearth/server";
import { BundleLoader } from "@hearth/ui";
import type { FastifyInstance } from "fastify";

import { sendPage } from "../http/pages.ts";
import { handleBrowserRejections } from "../sign-in/browser-rejections.ts";
import { SignIn, type SignInDeps } from "../sign-in/sign-in.ts";
import { registerSignInRoutes } from "../sign-in/sign-in-routes.ts";
import { registerUiRoutes, registerUiSupport, type UiOptions } from "./ui-routes.ts";

export interface UiDeps extends Omit<UiOptions, "loader" | "signIn"> {
  /** Undefined without `-auth.file`. */
  readonly signIn: SignInDeps | undefined;
  /** Whether this process serves the APIs that the views need, which a query frontend does. */
  readonly hasViews: boolean;
  /** Whether operator pages are served only on the admin port. */
  readonly isAdminExclusive: boolean;
}

/**
 * Returns the UI's routes for the public port and for the admin port of any process. Add them
 * first, because they also lead browsers from the other routes to the sign-in form.
 */
export function uiRoutes({
  hasViews,
  isAdminExclusive,
  ...deps
}: UiDeps): Record<"public" | "admin", Routes> {
  const loader = new BundleLoader();
  const registerShared = async (app: FastifyInstance, port: "public" | "admin"): Promise<UiOptions> => {
    const options = { ...deps, loader, signIn: deps.signIn && new SignIn(deps.signIn, port) };
    if (options.signIn) handleBrowserRejections(app);
    registerUiSupport(app, options);
    await registerSignInRoutes(app, options);
    return options;
  };
  const registerAdminHome = (app: FastifyInstance, path: string) =>
    app.get(path, needs("monitor"), (_, reply) => sendPage(reply, { type: "admin", hasCluster: hasViews }));
  return {
    async public(app) {
      const options = await registerShared(app, "public");
      if (hasViews) registerUiRoutes(app, options);
      if (!isAdminExclusive) registerAdminHome(app, "/admin");
    },
    async admin(app) {
      await registerShared(app, "admin");
      for (const path of ["/", "/admin"]) registerAdminHome(app, path);
    },
  };
}
