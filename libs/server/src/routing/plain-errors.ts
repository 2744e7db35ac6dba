import { Code } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { httpStatusOf, isExpected, retryAfterSeconds, toConnectError } from "@hearth/rpc";
import { activeTraceId, type Logger } from "@hearth/telemetry";
import { shorten, DomainError } from "@hearth/errors";
import { errorCodes, type FastifyReply, type FastifyRequest } from "fastify";

import { callerOf } from "../access/callers.ts";
import { noteFailure } from "../observation/observed-requests.ts";

/**
 * Sends an error response for a plain HTTP route. The body is a JSON object with the fields `code`
 * and `message`.
 */
export function sendPlainError(
  reply: FastifyReply,
  error: { readonly status: number; readonly code: Code; readonly message: string },
): FastifyReply {
  noteFailure(reply.request.raw, error);
  return reply
    .code(error.status)
    .header("X-Content-Type-Options", "nosniff")
    .type("application/json")
    .send(JSON.stringify({ code: codeToString(error.code), message: error.message }));
}

/**
 * Returns the error handler for plain HTTP routes. The handler logs unexpected errors and hides
 * their messages from the client.
 */
export function plainErrorHandler(
  logger: Logger,
): (error: unknown, request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  return (error, request, reply) => {
    const refusal = refusalOf(error, request);
    if (refusal !== undefined) return sendPlainError(reply, refusal);
    const { code, rawMessage: message } = toConnectError(error);
    if (!isExpected(error) || code === Code.Internal || code === Code.DataLoss) {
      logger.error("request failed", {
        method: `${request.method} ${request.routeOptions.url ?? ""}`,
        tenant: callerOf(request.raw).tenants.join("|"),
        requestId: request.id,
        traceId: activeTraceId(),
        error,
      });
    }
    if (error instanceof DomainError && error.retryAfterMs !== undefined) {
      reply.header("Retry-After", retryAfterSeconds(error.retryAfterMs));
    }
    return sendPlainError(reply, { status: httpStatusOf(code), code, message });
  };
}

/**
 * Returns the response for a client error that Fastify itself raised, for example because the body
 * is too large, is malformed or has an unsupported type. Returns undefined for any other error.
 */
function refusalOf(
  error: unknown,
  request: FastifyRequest,
): { status: number; code: Code; message: string } | undefined {
  if (!(error instanceof Error) || !("statusCode" in error) || isExpected(error)) return undefined;
  const status = error.statusCode;
  if (typeof status !== "number" || status < 400 || status >= 500) return undefined;
  return {
    status,
    code: CODE_OF_STATUS.get(status) ?? Code.InvalidArgument,
    message: explain(error, request),
  };
}

/**
 * Replaces Fastify's terse error messages with an explanation of what was wrong with the request.
 */
function explain(error: Error, { headers }: FastifyRequest): string {
  if (!(error instanceof errorCodes.FST_ERR_CTP_INVALID_MEDIA_TYPE)) return error.message;
  return (
    `content-type is malformed or not supported here: ${shorten(headers["content-type"] ?? "none")}; ` +
    "use the media type of the body, such as application/json or application/x-protobuf"
  );
}

const CODE_OF_STATUS: ReadonlyMap<number, Code> = new Map([
  [401, Code.Unauthenticated],
  [403, Code.PermissionDenied],
  [404, Code.NotFound],
  [408, Code.DeadlineExceeded],
  [413, Code.ResourceExhausted],
  [429, Code.ResourceExhausted],
]);
