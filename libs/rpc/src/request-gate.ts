import type { DescService } from "@bufbuild/protobuf";
import { Code, ConnectError, type HandlerContext } from "@connectrpc/connect";
import { invariant } from "@hearth/errors";
import type { Caller } from "@hearth/tenancy";

import { callerKey, tenantsKey } from "./call-context.ts";
import { toConnectError } from "./error-mapping.ts";
import type { ServiceRegistration } from "./service-registration.ts";

/**
 * Throws if `caller` may not make a call. Returns "open" if anybody may make it, even a caller who
 * cannot prove a tenant.
 */
export type AdmitCall = (caller: Caller, context: HandlerContext) => "open" | "admitted";

/** The RPC services that can be called without a tenant ID. */
const WITHOUT_TENANT: ReadonlySet<string> = new Set([
  "grpc.health.v1.Health",
  "version.v1.Version",
  "hearth.v1.ClusterService",
]);

/** Returns whether clients have to name a tenant when they call `service`. */
export function needsTenant({ typeName }: DescService): boolean {
  return !WITHOUT_TENANT.has(typeName);
}

/**
 * Returns a function for Connect's `requestGate` option, which validates a call before its body is
 * read. The function checks that the protocol version is supported, and that the caller is admitted
 * and names at least one tenant. It then stores the tenants in the call's context.
 *
 * @param admit - authorizes calls from clients. Pass undefined for calls between Hearth's own
 *   processes, which carry the tenants in the message instead.
 * @param services - may have their own checks for the headers of clients.
 */
export function requestGate(
  admit: AdmitCall | undefined,
  services: readonly ServiceRegistration[],
): (context: HandlerContext) => void {
  const checks = new Map(services.map(({ service, checkHeaders }) => [service.typeName, checkHeaders]));
  return (context) => {
    requireKnownVersion(context.requestHeader);
    if (admit === undefined) return;
    const caller = context.values.get(callerKey);
    invariant(caller !== undefined, "the server has identified the caller");
    try {
      if (admit(caller, context) !== "open" && needsTenant(context.service))
        context.values.set(tenantsKey, caller.requireTenants());
      checks.get(context.service.typeName)?.(context.requestHeader);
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
