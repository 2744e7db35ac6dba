import { Code } from "@connectrpc/connect";
import { DomainError, rejection, type Rejection, type RejectionFacts, shorten } from "@hearth/errors";
import { httpStatusOf, isExpected, rejectionIn, retryAfterSeconds, toConnectError } from "@hearth/rpc";
import { activeTraceId, type Logger } from "@hearth/telemetry";
import { errorCodes, type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";

import { callerOf } from "../access/callers.ts";
import { noteFailure, plainErrorBody, type RequestFailure } from "../observation/observed-requests.ts";

type PlainError = RequestFailure & { readonly status: number };

/**
 * A rejection whose HTTP status no RPC code stands for, such as 413 or 415. Plain HTTP routes throw
 * it, and the error handler sends it.
 */
export class HttpRejection extends Error {
  override readonly name = "HttpRejection";
  readonly statusCode: number;
  readonly rejection: Rejection;

  constructor(statusCode: number, facts: RejectionFacts) {
    const stated = rejection(facts);
    super(stated.message);
    this.statusCode = statusCode;
    this.rejection = stated;
  }
}

/**
 * Sends an error response for a plain HTTP route. The body has the form of a Connect error: a JSON
 * object with `code`, `message` and, if the error has a structured reason and remedy, `details`.
 */
export function sendPlainError(reply: FastifyReply, error: PlainError): FastifyReply {
  noteFailure(reply.request.raw, error);
  return reply
    .code(error.status)
    .header("X-Content-Type-Options", "nosniff")
    .type("application/json")
    .send(plainErrorBody(error));
}

/**
 * Returns the error handler for plain HTTP routes. The handler logs unexpected errors and hides
 * their messages from the client.
 */
export function plainErrorHandler(
  logger: Logger,
): (error: unknown, request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  return (error, request, reply) => {
    const clientError = clientErrorOf(error, request);
    if (clientError !== undefined) return sendPlainError(reply, clientError);
    const mapped = toConnectError(error);
    const { code, rawMessage: message } = mapped;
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
    return sendPlainError(reply, {
      status: httpStatusOf(code),
      code,
      message,
      rejection: rejectionIn(mapped),
    });
  };
}

const CODE_OF_STATUS: ReadonlyMap<number, Code> = new Map([
  [401, Code.Unauthenticated],
  [403, Code.PermissionDenied],
  [404, Code.NotFound],
  [408, Code.DeadlineExceeded],
  [413, Code.ResourceExhausted],
  [429, Code.ResourceExhausted],
]);

/**
 * Installs the handler for requests that match no route. If the path exists but the method is
 * wrong, the handler responds with 405 and an `Allow` header. Otherwise it responds with 404. Both
 * responses are plain text.
 */
export function handleUnrouted(app: FastifyInstance): void {
  app.setNotFoundHandler(({ url }, reply) => {
    const methods = app.supportedMethods.filter((method) => app.findRoute({ method, url }) !== null);
    return methods.length === 0
      ? sendText(reply, 404, "404 page not found")
      : methodNotAllowed(reply, methods);
  });
}

/** Responds with status 405 and lists the allowed methods. */
export function methodNotAllowed(reply: FastifyReply, allowed: readonly string[]): FastifyReply {
  const methods = allowed.join(", ");
  reply.header("Allow", methods);
  const problem = `method ${reply.request.method} is not allowed for this path`;
  return sendText(
    reply,
    405,
    rejection({ reason: "invalid_request", problem, separator: ": ", remedy: `use ${methods}` }),
  );
}

/**
 * Sends a plain-text error response for a request that is rejected before it reaches a route or RPC
 * handler.
 */
export function sendText(reply: FastifyReply, status: number, what: string | Rejection): FastifyReply {
  const failure = typeof what === "string" ? { message: what } : { message: what.message, rejection: what };
  noteFailure(reply.request.raw, { code: Code.InvalidArgument, ...failure });
  return reply
    .code(status)
    .header("X-Content-Type-Options", "nosniff")
    .type("text/plain; charset=utf-8")
    .send(`${failure.message}\n`);
}

/**
 * Returns the response for an {@link HttpRejection}, or for a client error that Fastify raised, for
 * example because the body is too large or malformed. Returns undefined for any other error.
 */
function clientErrorOf(error: unknown, request: FastifyRequest): PlainError | undefined {
  if (!(error instanceof Error) || !("statusCode" in error) || isExpected(error)) return undefined;
  const status = error.statusCode;
  if (typeof status !== "number" || status < 400 || status >= 500) return undefined;
  const stated = error instanceof HttpRejection ? error.rejection : explain(error, request);
  return {
    status,
    code: CODE_OF_STATUS.get(status) ?? Code.InvalidArgument,
    message: stated?.message ?? error.message,
    rejection: stated,
  };
}

/**
 * Replaces Fastify's terse error messages with an explanation of what was wrong with the request.
 */
function explain(error: Error, { headers }: FastifyRequest): Rejection | undefined {
  if (!(error instanceof errorCodes.FST_ERR_CTP_INVALID_MEDIA_TYPE)) return undefined;
  return rejection({
    reason: "unsupported_media_type",
    problem: `content-type is malformed or not supported here: ${shorten(headers["content-type"] ?? "none")}`,
    remedy: "use the media type of the body, such as application/json or application/x-protobuf",
  });
}
