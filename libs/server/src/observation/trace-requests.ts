import { startRequestSpan, type RequestSpan } from "@hearth/telemetry";
import type { FastifyInstance } from "fastify";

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
      reply.raw.once("close", () => span.end(reply.raw.statusCode));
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
