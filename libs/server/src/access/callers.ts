import type { IncomingMessage } from "node:http";

import type { InternalToken } from "@hearth/auth";
import { invariant } from "@hearth/errors";
import { INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { Caller, type CallerSettings, fairnessKeyOf, identityName } from "@hearth/tenancy";

const callers = new WeakMap<IncomingMessage, Caller>();

/** Decides who sent a request. The server calls this first, whichever path the request takes. */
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
/** The key for connections that could not authenticate yet, such as those in a TLS handshake. */
export const NEW_CONNECTIONS = "<new connections>";
export const UNAUTHENTICATED_KEYS: readonly string[] = [UNAUTHENTICATED, NEW_CONNECTIONS];

/**
 * Returns the fairness key of a client's connection, request and response: the name under which
 * they count toward the server's limits. With authentication off, it is the tenant that the client
 * names.
 */
export function fairnessKeyOfClient({ identity, tenants }: Caller): string {
  if (identity === undefined) return tenants.length > 0 ? fairnessKeyOf(tenants) : UNAUTHENTICATED;
  // Count anonymous callers separately, so that they can't displace a tenant's token holders.
  if (identity.type === "anonymous") return tenants.length > 0 ? "<anonymous>" : UNAUTHENTICATED;
  if (identity.grants.length === 0) return UNAUTHENTICATED;
  return tenants.length > 0 ? fairnessKeyOf(tenants) : identityName(identity);
}

/**
 * Returns the fairness key for a caller on an internal port. Each port has a key of its own, so
 * that a flood of internal calls cannot displace the connections to Raft's port.
 */
export function fairnessKeyOfPeer(
  { request }: Caller,
  token: InternalToken | undefined,
  port: number,
): string {
  const sent = request.headers[INTERNAL_TOKEN_HEADER];
  const isPeer = !token?.isRequired || (typeof sent === "string" && token.accepts(sent));
  return isPeer ? `<port ${port}>` : UNAUTHENTICATED;
}
