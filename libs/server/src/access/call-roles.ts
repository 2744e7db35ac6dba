/** Enforces the roles that RPC services declare in `implement`. */
import type { DescMethod, Message } from "@bufbuild/protobuf";
import { Code, type HandlerContext, type Interceptor } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { type Auth, isAudited } from "@hearth/auth";
import { invariant } from "@hearth/errors";
import {
  type AdmitCall,
  type AuditedMethod,
  callerKey,
  methodPath,
  type ServiceRegistration,
  toConnectError,
} from "@hearth/rpc";

import { CHALLENGE, type DeclaredRoute } from "./route-roles.ts";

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
