import type { ContextValues } from "@connectrpc/connect";
import { ArrivalsService } from "@hearth/proto/hearth/v1";
import { callerKey, implement, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import { incomingRequestKey } from "@hearth/server";
import { onlyTenant } from "@hearth/tenancy";
import type { TenantDeletions } from "@hearth/tenant-store";
import { ArrivalCollector, type ArrivalsQuery, type ArrivalCollectorDeps } from "./arrival-collector.ts";
import { ArrivalStreams, type ArrivalStreamsDeps } from "./arrival-streams.ts";

/** The limit leaves room for a cursor that has positions for 1,000 distributors. */
const MAX_REQUEST_BYTES = 64 * 1024;

/**
 * Implements `hearth.v1.ArrivalsService`, which tells a tenant whether its latest profiles were
 * accepted, dropped or rejected. It runs next to the query frontend.
 */
export function arrivalsService(
  deps: ArrivalCollectorDeps & Omit<ArrivalStreamsDeps, "collector">,
  deletions: Pick<TenantDeletions, "register">,
): ServiceRegistration {
  const collector = new ArrivalCollector(deps);
  const streams = new ArrivalStreams({ ...deps, collector });
  deletions.register("arrivals", ({ tenant }) => streams.forget(tenant));
  const registration = implement(ArrivalsService, {
    listArrivals: (request, { values, signal }) =>
      collector.list(tenantOf(values), queryOf(request, values), signal),
    watchArrivals(request, { values, signal, responseHeader }) {
      // These headers ask nginx and compressing proxies not to buffer the stream.
      responseHeader.set("X-Accel-Buffering", "no");
      responseHeader.set("Cache-Control", "private, no-store, no-transform");
      // With HTTP/2, the socket stands for this request's stream, not for the whole connection.
      const socket = values.get(incomingRequestKey)?.socket;
      return streams.watch(
        { tenant: tenantOf(values), request: queryOf(request, values), disconnect: () => socket?.destroy() },
        signal,
      );
    },
  });
  return { ...registration, roles: "read", readMaxBytes: MAX_REQUEST_BYTES };
}

function tenantOf(values: ContextValues): string {
  return onlyTenant(values.get(tenantsKey), "arrivals are listed per tenant");
}

/** The addresses of our processes are only for those who may monitor the cluster. */
function queryOf(request: ArrivalsQuery, values: ContextValues): ArrivalsQuery {
  return { ...request, hidesAddresses: values.get(callerKey)?.may("monitor") === false };
}
