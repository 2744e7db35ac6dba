import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";

import { MAX_TIMER_MS } from "@hearth/runtime";

/**
 * Returns the path and query of a request, collapsing repeated slashes in the path. Double slashes
 * are common, because clients and proxies often append `/ingest` to an address that already ends in
 * a slash. We cannot redirect these requests, since that would turn a POST into a GET.
 *
 * @param url - the URL as received. It includes a scheme and host if the client treats this server
 *   as a proxy.
 */
export function requestPath(url: string): string {
  const local = url.startsWith("/") ? url : url.replace(/^https?:\/\/[^/?]*/iu, "");
  const queryAt = local.indexOf("?");
  const path = queryAt < 0 ? local : local.slice(0, queryAt);
  if (!path.includes("//")) return local;
  return path.replaceAll(/\/{2,}/gu, "/") + local.slice(path.length);
}

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/**
 * Removes a client's timeout header if the timeout is too long for Node's timers (over 24 days).
 * The call is then subject only to the server's own time limit.
 */
export function dropOverlongTimeouts(headers: IncomingHttpHeaders): void {
  const connectMs = /^\d{1,10}$/u.exec(String(headers["connect-timeout-ms"]))?.[0];
  if (Number(connectMs) > MAX_TIMER_MS) delete headers["connect-timeout-ms"];
  const [, number, unit = ""] = /^(\d{1,8})([HMSmun])$/u.exec(String(headers["grpc-timeout"])) ?? [];
  if (Number(number) * UNIT_MS[unit]! > MAX_TIMER_MS) delete headers["grpc-timeout"];
}

/**
 * Sets a generic `content-type` on an HTTP/2 request that has a body but no content type. Fastify
 * assumes that a request has no body if it lacks both `content-type` and `content-length`, but
 * HTTP/2 does not require a length. Without this workaround, profiles sent that way would be lost.
 */
export function addDefaultContentType(request: IncomingMessage | Http2ServerRequest): void {
  if (!("stream" in request) || request.stream.endAfterHeaders) return;
  request.headers["content-type"] ??= "application/octet-stream";
}
