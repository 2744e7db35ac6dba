import type { IncomingMessage } from "node:http";

import type { InternalToken } from "@hearth/auth";
import { invariant } from "@hearth/errors";
import { INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { Caller, type CallerSettings, fairnessKeyOf, identityName } from "@hearth/tenancy";

const callers = new WeakMap<IncomingMessage, Caller>();

/** Decides who sent a request. The server calls this first. */
export function identifyCaller(request: IncomingMessage, settings: CallerSettings): Caller {
  const caller = new Caller(
    { headers: request.headers, remoteAddress: request.socket.remoteAddress },
    settings,
  );
  callers.set(request, caller);
  return caller;
}

/** Returns the caller that {@link identifyCaller} found. Throws if that has not been called. */
export function callerOf(request: IncomingMessage): Caller {
  const caller = callers.get(request);
  invariant(caller !== undefined, "the server has identified the caller");
  return caller;
}

/**
 * Limits charge usage to a fairness key, usually a tenant. This is the key for all callers that
 * have not authenticated. No tenant can have this name.
 */
export const UNAUTHENTICATED = "<unauthenticated>";

/**
 * Returns the fairness key of a client's request: the name under which
 * it counts toward the server's limits. With authentication off, it is the tenant that the client
 * names.
 */
export function fairnessKeyOfClient({ identity, tenants }: Caller): string {
  if (identity === undefined) return tenants.length > 0 ? fairnessKeyOf(tenants) : UNAUTHENTICATED;
  // Count anonymous callers separately, so that they can't displace a tenant's token holders.
  if (identity.type === "anonymous") return tenants.length > 0 ? "<anonymous>" : UNAUTHENTICATED;
  if (identity.grants.length === 0) return UNAUTHENTICATED;
  return tenants.length > 0 ? fairnessKeyOf(tenants) : identityName(identity);
}

/** Returns whether a caller on an internal port is one of Hearth's processes, as far as we can tell. */
export function isPeer({ request }: Caller, token: InternalToken | undefined): boolean {
  const sent = request.headers[INTERNAL_TOKEN_HEADER];
  return !token?.isRequired || (typeof sent === "string" && token.accepts(sent));
}
