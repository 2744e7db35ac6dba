import type { IncomingMessage, ServerResponse } from "node:http";

import type { Interceptor } from "@connectrpc/connect";
import type { InternalToken } from "@hearth/auth";
import { InvalidArgumentError } from "@hearth/errors";
import { INTERNAL_CHALLENGE, INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { checkTenantId } from "@hearth/tenancy";

/** A Connect error. gRPC clients derive the same code from the HTTP status. */
const REJECTION = JSON.stringify({
  code: "unauthenticated",
  message:
    "this port is only for Hearth's processes, which need the same -auth.secret-file; clients use -server.http-listen-port",
});
/** The content types with which a call can be a stream. */
const STREAMING = /^application\/(?:connect\+|grpc)/iu;

/**
 * Returns a handler that responds with 401, and returns true, unless a request has the internal
 * token, which Hearth's processes derive from their shared secret. It runs before any routing, so
 * it covers every path and protocol of the port.
 *
 * @param hasMutualTls - if true, the token is required exactly if this process has a shared secret.
 *   Without one, the TLS handshake has checked the name in the caller's certificate.
 */
export function internalTokenCheck(
  token: InternalToken | undefined,
  hasMutualTls: boolean,
): (request: IncomingMessage, response: ServerResponse) => boolean {
  if (!token || !(hasMutualTls ? token.current !== undefined : token.isRequired)) return () => false;
  return (request, response) => {
    const sent = request.headers[INTERNAL_TOKEN_HEADER];
    if (typeof sent !== "string" || !token.accepts(sent)) {
      token.noteRejected(request.socket.remoteAddress ?? "unknown");
      const headers = { "content-type": "application/json", "content-length": REJECTION.length };
      response.writeHead(401, { ...headers, "www-authenticate": INTERNAL_CHALLENGE }).end(REJECTION);
      return true;
    }
    if (STREAMING.test(request.headers["content-type"] ?? "")) {
      const following = token.follow(sent, () => response.destroy());
      response.once("close", () => following[Symbol.dispose]());
    }
    return false;
  };
}

/**
 * Returns an interceptor that validates the `tenant` and `tenants` fields of internal requests,
 * using the same rules as for the tenants of clients. Doing this centrally ensures that no
 * method forgets the check. Unset fields are accepted, and each method decides how to handle them.
 */
export function tenantInterceptor(): Interceptor {
  return (next) => async (request) => {
    const { tenant, tenants = [] } = request.message as { tenant?: string; tenants?: readonly string[] };
    try {
      for (const id of tenant ? [tenant] : tenants) checkTenantId(id);
    } catch (error) {
      throw new InvalidArgumentError(
        `invalid tenant in a call between processes: ${(error as Error).message}`,
      );
    }
    return next(request);
  };
}
