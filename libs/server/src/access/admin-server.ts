import type { AdminServerSettings } from "@hearth/config";
import { UnimplementedError } from "@hearth/errors";
import type { ServiceRegistration } from "@hearth/rpc";
import { isLoopback } from "@hearth/tenancy";

import type { OperatorAccess } from "./operator-access.ts";

const FROM_INSIDE = "send the request through kubectl exec, kubectl port-forward or docker exec";

/** Decides who may change the cluster or delete data through the port for clients. */
export function accessOnClientPort({ mode, httpListenPort }: AdminServerSettings): OperatorAccess {
  const adminListener = mode === "disabled" ? "(-admin-server.mode=additional)" : `on port ${httpListenPort}`;
  return { type: "local", advice: `${FROM_INSIDE}, or use the admin listener ${adminListener}` };
}

/**
 * Decides who may make such changes through the admin port. If that port is bound to a loopback
 * address, a proxy in front of it is the operator's own, so forwarded requests are accepted too.
 */
export function accessOnAdminPort({
  httpListenAddress,
  allowRemoteChanges,
}: AdminServerSettings): OperatorAccess {
  if (allowRemoteChanges || isLoopback(httpListenAddress)) return { type: "anybody" };
  return {
    type: "local",
    advice: `${FROM_INSIDE}, or set -admin-server.allow-remote-changes if only operators can reach this port`,
  };
}

/**
 * Registers, for the client port, the services that only the admin port offers. Each of their
 * methods fails with an error that points the caller there.
 */
export function movedServices(
  registrations: readonly ServiceRegistration[],
  adminPort: number,
): readonly ServiceRegistration[] {
  return registrations.map(({ service, roles }) => {
    const reject = (): never => {
      throw new UnimplementedError(
        `${service.typeName} is served by the admin server on port ${adminPort}, since -admin-server.mode is exclusive`,
      );
    };
    const methods = service.methods.map(({ localName }) => [localName, reject]);
    return { service, implementation: Object.fromEntries(methods), readMaxBytes: undefined, roles };
  });
}
