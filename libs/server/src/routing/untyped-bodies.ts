import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";

/**
 * Sets a generic `content-type` on an HTTP/2 request that has a body but no content type. Fastify
 * assumes that a request has no body if it lacks both `content-type` and `content-length`, but
 * HTTP/2 does not require a length. Without this workaround, profiles sent that way would be lost.
 */
export function addDefaultContentType(request: IncomingMessage | Http2ServerRequest): void {
  if (!("stream" in request) || request.stream.endAfterHeaders) return;
  request.headers["content-type"] ??= "application/octet-stream";
}
