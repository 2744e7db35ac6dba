import type { OperatorAccess } from "@hearth/server";
import { isLoopback } from "@hearth/tenancy";

import type { HearthSettings } from "../../../../services/standalone/src/settings.ts";

type AdminServer = HearthSettings["adminServer"];

const FROM_INSIDE = "send the request through kubectl exec, kubectl port-forward or docker exec";

/** Decides who may change the cluster or delete data through the port for clients. */
export function accessOnClientPort({ mode, httpListenPort }: AdminServer): OperatorAccess {
  const adminListener = mode === "disabled" ? "(-admin-server.mode=additional)" : `on port ${httpListenPort}`;
  return { type: "local", advice: `${FROM_INSIDE}, or use the admin listener ${adminListener}` };
}

/**
 * Decides the same for the admin port. If that port is bound to a loopback address, a proxy in
 * front of it is the operator's own, so forwarded requests are accepted too.
 */
export function accessOnAdminPort({ httpListenAddress, allowRemoteChanges }: AdminServer): OperatorAccess {
  if (allowRemoteChanges || isLoopback(httpListenAddress)) return { type: "anybody" };
  return {
    type: "local",
    advice: `${FROM_INSIDE}, or set -admin-server.allow-remote-changes if only operators can reach this port`,
  };
}
