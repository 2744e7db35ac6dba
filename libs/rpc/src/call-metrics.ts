import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import type { Clock } from "@hearth/runtime";
import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

import { toConnectError } from "./error-mapping.ts";
import { methodPath } from "./service-registration.ts";

/**
 * Metrics for all requests that a process serves. They cover both RPCs and plain HTTP routes, on
 * all listeners.
 */
export type RequestMetrics = ReturnType<typeof requestMetrics>;

/**
 * Defines the request metrics under the names that dashboards expect. Call this function once per
 * process.
 *
 * @throws if called twice.
 */
export function requestMetrics(registry: MetricRegistry) {
  return registry.define({
    requestSeconds: histogram(
      "request_duration_seconds",
      "Duration of requests, by outcome.",
      buckets.requestSeconds,
      ["method", "route", "status_code", "ws"],
    ),
    requestBytes: histogram("request_message_bytes", "Size of requests.", buckets.messageBytes, [
      "method",
      "route",
    ]),
    responseBytes: histogram("response_message_bytes", "Size of responses.", buckets.messageBytes, [
      "method",
      "route",
    ]),
    inflightRequests: gauge("inflight_requests", "Requests in progress.", ["method", "route"]),
    connectionsCut: counter(
      "connections_cut_total",
      "Connections that were closed to make room for new ones.",
    ),
  });
}

/**
 * The value of the `method` label for internal calls. Dashboards expect "gRPC" regardless of the
 * protocol actually used.
 */
export const RPC_METHOD = "gRPC";

/**
 * Returns an interceptor that records metrics for internal calls, by method and outcome. Public
 * calls are counted as HTTP requests instead. Install this interceptor before any that can reject a
 * call, so that rejected calls are counted too.
 */
export function callMetricsInterceptor(metrics: RequestMetrics, clock: Clock): Interceptor {
  return (next) => async (request) => {
    const labels = { method: RPC_METHOD, route: rpcRoute(methodPath(request.method)) };
    const startMs = clock.monotonicMs();
    let outcome = "success";
    metrics.inflightRequests.inc(labels);
    try {
      return await next(request);
    } catch (error) {
      outcome = outcomeOf(error);
      throw error;
    } finally {
      const elapsedSeconds = (clock.monotonicMs() - startMs) / 1000;
      metrics.inflightRequests.dec(labels);
      metrics.requestSeconds.observe({ ...labels, status_code: outcome, ws: "false" }, elapsedSeconds);
    }
  };
}

/**
 * Returns the outcome label for a failed call: `cancel` if the call was canceled, and otherwise the
 * name of the gRPC code.
 */
export function outcomeOf(error: unknown): string {
  const { code } = error instanceof ConnectError ? error : toConnectError(error);
  return code === Code.Canceled ? "cancel" : (Code[code] ?? "Unknown");
}

/**
 * Returns the `route` label for a method path. Hearth's protobuf packages use Pyroscope's names
 * with a `hearth.` prefix. We strip that prefix, because dashboards expect Pyroscope's names.
 */
function rpcRoute(path: string): string {
  return path.replace(/^\/hearth\./, "/");
}
