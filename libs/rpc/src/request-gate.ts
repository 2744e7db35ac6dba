import { Code, ConnectError, type HandlerContext } from "@connectrpc/connect";

import { tenantsKey, type Tenants } from "./call-context.ts";
import { toConnectError } from "./error-mapping.ts";

/**
 * Reads the tenant IDs from the request headers. Throws an `UnauthenticatedError` if the headers
 * contain no tenant ID or an invalid one.
 */
export type TenantResolver = (header: Headers) => Tenants;

/** The RPC services that can be called without a tenant ID. */
const WITHOUT_TENANT: ReadonlySet<string> = new Set([
  "grpc.health.v1.Health",
  "version.v1.Version",
  "hearth.v1.ClusterService",
]);

/**
 * Returns a function for Connect's `requestGate` option, which validates a call before its body is
 * read. The function checks that the protocol version is supported and that the headers name at
 * least one tenant. It then stores the tenants in the call's context.
 *
 * @param resolveTenants - reads the tenants from the headers. Pass undefined for calls between
 *   Hearth's own processes, which carry the tenants in the message instead.
 */
export function requestGate(resolveTenants: TenantResolver | undefined): (context: HandlerContext) => void {
  return (context) => {
    requireKnownVersion(context.requestHeader);
    if (resolveTenants === undefined || WITHOUT_TENANT.has(context.service.typeName)) return;
    try {
      context.values.set(tenantsKey, resolveTenants(context.requestHeader));
    } catch (error) {
      throw toConnectError(error);
    }
  };
}

/**
 * Throws if the request asks for an unsupported version of the Connect protocol. Requests that
 * specify no version are accepted.
 */
function requireKnownVersion(header: Headers): void {
  const version = header.get("connect-protocol-version");
  if (version === null || version === "1") return;
  throw new ConnectError(`Connect-Protocol-Version must be "1": got "${version}"`, Code.InvalidArgument);
}
