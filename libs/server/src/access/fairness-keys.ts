import type { InternalToken } from "@hearth/auth";
import { INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { type Caller, identityName, fairnessKeyOf } from "@hearth/tenancy";

import { UNAUTHENTICATED } from "../limits/unauthenticated.ts";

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
 * that a flood of internal calls doesn't cost Raft its connections.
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
