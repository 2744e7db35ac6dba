/** Enforces the roles that HTTP routes declare with {@link needs}, and RPCs in `implement`. */
import type { DescMethod, Message } from "@bufbuild/protobuf";
import { Code, type HandlerContext, type Interceptor } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { type Auth, isAudited } from "@hearth/auth";
import { invariant, UnauthenticatedError } from "@hearth/errors";
import {
  type AdmitCall,
  type AuditedMethod,
  callerKey,
  methodPath,
  type ServiceRegistration,
  toConnectError,
} from "@hearth/rpc";
import type { RequiredRole, RoleReach } from "@hearth/tenancy";
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteHandlerMethod } from "fastify";

import { callerOf } from "./callers.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    readonly role?: RequiredRole;
    readonly target?: FormTarget | undefined;
  }
  interface FastifyInstance {
    /** Everything that a client-facing listener serves. The list is complete once it listens. */
    readonly declaredRoutes: readonly DeclaredRoute[];
    /** Throws unless the caller has `role`. Routes call this if a request needs an extra role. */
    readonly requireRole: (reply: FastifyReply, role: RequiredRole, reach?: RoleReach) => void;
  }
}

/**
 * Extracts what a posted form acts on, for the audit log. We cannot just log the raw form, in which
 * a caller could hide the target behind padding.
 */
type FormTarget = (form: URLSearchParams) => string;

export interface DeclaredRoute {
  /** An HTTP method, or "RPC" for a call over Connect, gRPC or gRPC-Web. */
  readonly method: string;
  /** The path without the listener's prefix. */
  readonly path: string;
  readonly role: RequiredRole;
}

/** The header of a 401. It never offers Basic, because browsers would then cache a token. */
export const CHALLENGE = ["www-authenticate", 'Bearer realm="hearth"'] as const;

/** Returns the options with which a route declares its role: `app.get(path, needs("read"), …)`. */
export function needs(
  role: RequiredRole,
  target?: FormTarget,
): { readonly config: { readonly role: RequiredRole; readonly target?: FormTarget } } {
  return { config: { role, ...(target && { target }) } };
}

/**
 * Makes every route that is added to `scope` declare a role, and enforces it if there is an `auth`.
 * A route without a role keeps the server from starting. Call this before adding other hooks.
 *
 * @param declared - receives the routes as they are added.
 */
export function enforceRouteRoles(
  scope: FastifyInstance,
  auth: Auth | undefined,
  declared: DeclaredRoute[],
): void {
  scope.decorate("declaredRoutes", declared);
  scope.addHook("onRoute", (route) => {
    const role = route.config?.role;
    const path = route.url.slice(scope.prefix.length) || "/";
    invariant(role !== undefined, `the route ${path} declares no role`);
    for (const method of [route.method].flat())
      if (!declared.some((other) => other.method === method && other.path === path))
        declared.push({ method, path, role });
    if (auth && isAudited(role)) route.handler = audited(route.handler, auth);
  });
  scope.decorate("requireRole", (reply, role, reach) => {
    try {
      auth?.admit(callerOf(reply.request.raw), { action: actionOf(reply.request), role }, reach);
    } catch (error) {
      if (error instanceof UnauthenticatedError) void reply.header(...CHALLENGE);
      throw error;
    }
  });
  if (auth)
    scope.addHook("onRequest", async (request, reply) =>
      scope.requireRole(reply, request.routeOptions.config.role!),
    );
}

export type CallRoles = ReadonlyMap<DescMethod, Pick<AuditedMethod, "role"> & Partial<AuditedMethod>>;

/** Collects the role of every method. It throws if one has none, so that the server won't start. */
export function callRoles(services: readonly ServiceRegistration[]): CallRoles {
  return new Map(
    services.flatMap(({ service, roles }) =>
      service.methods.map((method) => {
        const declared = typeof roles === "object" ? roles[method.localName] : roles;
        invariant(declared !== undefined, `the RPC ${methodPath(method)} declares no role`);
        return [method, typeof declared === "string" ? { role: declared } : declared];
      }),
    ),
  );
}

export function declaredCalls(roles: CallRoles): DeclaredRoute[] {
  return Array.from(roles, ([method, { role }]) => ({ method: "RPC", path: methodPath(method), role }));
}

export function admitByRole(auth: Auth, roles: CallRoles): AdmitCall {
  return (caller, context: HandlerContext & { abort?: (reason: unknown) => void }) => {
    const { role } = roles.get(context.method)!;
    if (role === "none") return "open";
    try {
      auth.admit(caller, { action: methodPath(context.method), role });
    } catch (error) {
      if (toConnectError(error).code === Code.Unauthenticated) context.responseHeader.set(...CHALLENGE);
      throw error;
    }
    if (context.method.methodKind !== "unary")
      auth.watchStream(
        { caller, role, end: (error) => context.abort?.(toConnectError(error)) },
        context.signal,
      );
    return "admitted";
  };
}

/** Writes a call to the audit log when its handler is done, even if the client has left by then. */
export function auditInterceptor({ audit }: Auth, roles: CallRoles): Interceptor {
  return (next) => async (request) => {
    const declared = roles.get(request.method)!;
    if (!isAudited(declared.role)) return next(request);
    const action = methodPath(request.method);
    const targetOf = (response?: Message) =>
      request.stream ? undefined : declared.target?.(request.message, response);
    const caller = request.contextValues.get(callerKey)!;
    try {
      const response = await next(request);
      const target = targetOf(response.stream ? undefined : response.message);
      audit.record(caller, { action, target, outcome: "success" });
      return response;
    } catch (error) {
      audit.record(caller, { action, target: targetOf(), outcome: codeToString(toConnectError(error).code) });
      throw error;
    }
  };
}

/** Wraps the handler, because Fastify's hooks miss requests whose client leaves early. */
function audited(handler: RouteHandlerMethod, { audit }: Auth): RouteHandlerMethod {
  return async function auditedHandler(request, reply) {
    const { body, routeOptions } = request;
    const target = body instanceof URLSearchParams ? routeOptions.config.target?.(body) : undefined;
    let outcome = "failure";
    try {
      const result: unknown = await handler.call(this, request, reply);
      if (reply.statusCode < 400) outcome = "success";
      return result;
    } finally {
      audit.record(callerOf(request.raw), { action: actionOf(request), target, outcome });
    }
  };
}

function actionOf({ method, routeOptions }: FastifyRequest): string {
  return `${method} ${routeOptions.url}`;
}
