import { NotFoundError } from "@hearth/errors";
import { callerOf, needs } from "@hearth/server";
import type { UiSession } from "@hearth/ui";
import type { FastifyInstance, FastifyRequest } from "fastify";

import { acceptForms } from "../http/pages.ts";
import { CALLBACK_PATH } from "./oidc-settings.ts";
import type { SignIn } from "./sign-in.ts";

export interface SessionOptions {
  /** Undefined without `-auth.file`. */
  readonly signIn: SignIn | undefined;
  readonly multitenancyEnabled: boolean;
}

/** All of these routes are at the top level, so that relative links work behind any proxy. */
export async function registerSignInRoutes(app: FastifyInstance, options: SessionOptions): Promise<void> {
  const signIn = (): SignIn => {
    if (options.signIn) return options.signIn;
    throw new NotFoundError("nobody needs to sign in, because -auth.file is not set");
  };
  // A HEAD request, as a link checker sends it, must neither begin nor use up a sign-in.
  const onlyGet = { ...needs("none"), exposeHeadRoute: false };
  await app.register(async (scope) => {
    acceptForms(scope);
    scope.get("/sign-in", needs("none"), (_, reply) => signIn().showForm(reply));
    scope.post("/sign-in", needs("none"), (_, reply) => signIn().withToken(reply));
    scope.post("/sign-out", needs("none"), (_, reply) => signIn().signOut(reply));
    scope.get("/oidc-start", onlyGet, (_, reply) => signIn().beginOidc(reply));
    scope.get(`/${CALLBACK_PATH}`, onlyGet, (_, reply) => signIn().finishOidc(reply));
    scope.get("/ui/session", needs("none"), (request, reply) =>
      reply.type("application/json").send(JSON.stringify(sessionOf(request, options) ?? null)),
    );
  });
}

/** Tells callers who they are and what they may do. Returns undefined without `-auth.file`. */
export function sessionOf(
  request: FastifyRequest,
  { signIn, multitenancyEnabled }: SessionOptions,
): UiSession | undefined {
  const { identity, tenants } = callerOf(request.raw);
  if (!identity || !signIn) return undefined;
  return {
    type: identity.problem ? "anonymous" : identity.type,
    name: identity.problem ? "" : identity.name,
    canSignOut: identity.sentAs === "cookie",
    tenant: tenants.join("|"),
    grants: identity.grants.map((grant) => ({
      // Without multi-tenancy, only roles count.
      tenants: grant.tenants === "all" || !multitenancyEnabled ? "all" : [...grant.tenants],
      roles: [...grant.roles],
    })),
    methods: signIn.redirectUrlFor(request) === undefined ? ["token"] : ["token", "oidc"],
  };
}
