import type { Interceptor } from "@connectrpc/connect";
import { withRequestSpan } from "@hearth/telemetry";

import { tenantsKey } from "./call-context.ts";
import { methodPath } from "./service-registration.ts";

/**
 * Returns an interceptor that creates a span for each call. The span joins the trace identified by
 * the request headers. For an in-process call, it joins the current trace.
 */
export function traceInterceptor(): Interceptor {
  return (next) => (request) => {
    const tenant = request.contextValues.get(tenantsKey).join("|");
    const origin = {
      header: (name: string) => request.header.get(name) ?? undefined,
      attributes: { "rpc.system.name": "connectrpc", ...(tenant === "" ? {} : { tenant }) },
    };
    return withRequestSpan(methodPath(request.method).slice(1), origin, () => next(request));
  };
}
