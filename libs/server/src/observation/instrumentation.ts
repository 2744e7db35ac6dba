import type { IncomingMessage, ServerResponse } from "node:http";

import type { RequestMetrics } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { startRequestSpan, type RequestSpan } from "@hearth/telemetry";
import type { FastifyInstance } from "fastify";

import { isFullySent } from "./client-signal.ts";

/**
 * The HTTP status that we record when a client disconnects before the response is complete. The
 * code is borrowed from nginx.
 */
const CLIENT_CLOSED_REQUEST = 499;

export interface RequestCounting {
  readonly metrics: RequestMetrics;
  readonly clock: Clock;
}

interface RequestLabels {
  readonly method: string;
  /** The name of the route, as returned by {@link routeLabel}. */
  readonly route: string;
}

/**
 * Records per-route metrics for every request to `app`. A request is timed from the arrival of its
 * headers until the response ends or the connection closes.
 */
export function countRequests(app: FastifyInstance, { metrics, clock }: RequestCounting): void {
  app.addHook("onRequest", ({ method, routeOptions, raw: request }, { raw: response }, done) => {
    const labels = { method, route: routeLabel(routeOptions.url) };
    const startMs = clock.monotonicMs();
    metrics.inflightRequests.inc(labels);
    response.once("close", () => {
      metrics.inflightRequests.dec(labels);
      const elapsedSeconds = (clock.monotonicMs() - startMs) / 1000;
      metrics.requestSeconds.observe(
        { ...labels, status_code: String(statusOf(response)), ws: "false" },
        elapsedSeconds,
      );
      observeSizes(metrics, labels, request, response);
    });
    done();
  });
}

/**
 * Converts a route to the metric label that dashboards expect: lower case, with everything except
 * letters and digits replaced by `_`. Requests that match no route are all labeled `other`, so that
 * clients cannot create arbitrary label values.
 */
export function routeLabel(url: string | undefined): string {
  if (url === undefined) return "other";
  const label = url
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "_")
    .replace(/^_|_$/g, "");
  return label === "" ? "root" : label;
}

/**
 * Routes that we do not trace. They are polled every few seconds, so their traces would only be
 * noise.
 */
const UNTRACED: ReadonlySet<string> = new Set(["/ready", "/live", "/metrics"]);

/**
 * Creates a span for each request to a plain HTTP route. The span starts when the headers arrive,
 * and ends when the response ends or the connection closes. Spans for RPCs are created by an
 * interceptor instead.
 */
export function traceRequests(app: FastifyInstance): void {
  const spans = new WeakMap<object, RequestSpan>();
  app.addHook("onRequest", (request, reply, done) => {
    const route = request.routeOptions.url ?? "";
    if (!UNTRACED.has(route.slice(app.prefix.length))) {
      const span = startRequestSpan(`${request.method} ${route}`, {
        header: (name) => request.headers[name]?.toString(),
        attributes: { "http.request.method": request.method, "http.route": route },
      });
      spans.set(request, span);
      reply.raw.once("close", () => span.end(statusOf(reply.raw)));
    }
    done();
  });
  // Activate the span only after the body has been read. The body arrives through socket events,
  // which do not preserve the span's async context.
  app.addHook("preHandler", (request, _reply, done) => {
    const span = spans.get(request);
    if (span) span.run(done);
    else done();
  });
}

function statusOf(response: ServerResponse): number {
  return isFullySent(response) ? response.statusCode : CLIENT_CLOSED_REQUEST;
}

/** Records the request and response sizes, as given by their `content-length` headers. */
function observeSizes(
  metrics: RequestMetrics,
  labels: RequestLabels,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const requestBytes = Number(request.headers["content-length"] ?? Number.NaN);
  if (requestBytes >= 0) metrics.requestBytes.observe(labels, requestBytes);
  const responseBytes = Number(response.getHeader("content-length") ?? Number.NaN);
  if (responseBytes >= 0) metrics.responseBytes.observe(labels, responseBytes);
}
