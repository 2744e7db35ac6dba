/**
 * Where a program gets a 401 or a 403 as JSON, a browser that opens a page is redirected to the
 * sign-in form, or gets a page that names the missing role.
 */
import { callerOf } from "@hearth/server";
import { type AuthRejection, authRejectionError, type RequiredRole } from "@hearth/tenancy";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { sendPage } from "../http/pages.ts";
import { localPath, withReturn } from "./return-path.ts";

/** Handles the rejections of all routes that are added to `app` or its children from now on. */
export function handleBrowserRejections(app: FastifyInstance): void {
  app.setErrorHandler((error, request, reply) => {
    const rejection = navigationRejection(request, request.routeOptions.config.role ?? "none");
    // Fastify passes a thrown error on to the server's own handler.
    if (!rejection) throw error;
    return needsSignIn(rejection) ? redirectToSignIn(reply) : sendNoAccessPage(reply, rejection);
  });
}

/** Returns whether a person is opening a page that needs `role`, and has to sign in first. */
export function mustSignIn(request: FastifyRequest, role: RequiredRole): boolean {
  const rejection = navigationRejection(request, role);
  return rejection !== undefined && needsSignIn(rejection);
}

export function redirectToSignIn(reply: FastifyReply): FastifyReply {
  const { root, signInLink } = linksOf(reply.request);
  return reply.redirect(root + signInLink, 303);
}

function navigationRejection(
  { raw, headers }: FastifyRequest,
  role: RequiredRole,
): AuthRejection | undefined {
  // We detect that a browser is opening a page. `Accept` would not do, because some profiling
  // agents ask for HTML too. Over plain HTTP, browsers send only the second of these headers.
  const isNavigation = headers["sec-fetch-dest"] === "document" || "upgrade-insecure-requests" in headers;
  // `Authorization` takes precedence over the session cookie, so signing in would change nothing.
  return isNavigation && !headers.authorization ? callerOf(raw).rejectionFor(role) : undefined;
}

function needsSignIn({ reason }: AuthRejection): boolean {
  return reason !== "missing_role" && reason !== "wrong_tenant";
}

function sendNoAccessPage(reply: FastifyReply, rejection: AuthRejection): FastifyReply {
  const { root, signInLink } = linksOf(reply.request);
  const { message } = authRejectionError(rejection);
  const reason = `${message.charAt(0).toUpperCase()}${message.slice(1)}.`;
  return sendPage(reply.code(403), { type: "forbidden", reason, signInUrl: signInLink }, root);
}

/** Returns relative URLs: from the requested page to the root, and from there to the form. */
function linksOf({ url, server }: FastifyRequest): { root: string; signInLink: string } {
  const page = url.slice(server.prefix.length).replace(/^\//u, "");
  const depth = page.split("?", 1)[0]!.split("/").length - 1;
  return { root: "../".repeat(depth) || "./", signInLink: withReturn("sign-in", localPath(page)) };
}
