import { CanceledError } from "@hearth/errors";
import { callerOf, readBody } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Distributor } from "../push/distributor.ts";
import type { ArtificialDelay } from "./artificial-delay.ts";
import { type Mirror, MIRRORED_HEADER } from "./mirror/mirror.ts";

/** Dependencies of the HTTP routes that receive profiles. */
export interface WriteRouteDeps {
  readonly distributor: Distributor;
  readonly delay: ArtificialDelay;
  readonly mirror?: Mirror | undefined;
}

/**
 * The error for a request body that exceeds the size limit. None of the RPC error codes corresponds
 * to HTTP status 413, so this error carries an explicit `statusCode` for the server's error
 * handler.
 */
export class BodyTooLargeError extends Error {
  override readonly name = "BodyTooLargeError";
  readonly statusCode = 413;

  constructor(limitBytes: number) {
    super(
      `request body too large: limit_bytes=${limitBytes} (ingestion_body_limit_mb); send smaller requests or raise the limit`,
    );
  }
}

/** Makes the routes of `scope` receive bodies as bytes, regardless of their content type. */
export function readBodiesAsBytes(scope: FastifyInstance, deps: WriteRouteDeps): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser("*", async (request: FastifyRequest) => {
    const limitBytes = deps.distributor.maxBodyBytes(tenantOf(request));
    const maxBytes = Math.min(limitBytes || Infinity, request.routeOptions.bodyLimit);
    return readBody(request.raw, maxBytes, () => new BodyTooLargeError(maxBytes));
  });
}

/**
 * Rejects requests that have no valid tenant, or whose `Content-Length` exceeds the tenant's limit.
 * The check runs before the body is read.
 */
export function refuseByHeaders(scope: FastifyInstance, deps: WriteRouteDeps): void {
  scope.addHook("onRequest", async (request) => {
    const limitBytes = deps.distributor.maxBodyBytes(tenantOf(request));
    checkBodySize(Number(request.headers["content-length"] ?? 0), limitBytes);
  });
}

/**
 * Returns the tenant ID of a request.
 *
 * @throws {UnauthenticatedError} if the request does not specify exactly one tenant.
 */
export function tenantOf(request: FastifyRequest): string {
  return tenantOfPush(callerOf(request.raw).requireTenants());
}

/**
 * Returns the mirror that should receive a copy of the request. Returns undefined if mirroring is
 * disabled or the request is itself a mirrored copy.
 */
export function mirrorFor(request: FastifyRequest, { mirror }: WriteRouteDeps): Mirror | undefined {
  return MIRRORED_HEADER in request.headers ? undefined : mirror;
}

/**
 * Returns the request body, as read by {@link readBodiesAsBytes}.
 *
 * @throws {BodyTooLargeError} if the body exceeds `limitBytes`.
 */
export function bodyOf(request: FastifyRequest, limitBytes: number): Uint8Array {
  const body = request.body instanceof Uint8Array ? request.body : new Uint8Array(0);
  checkBodySize(body.length, limitBytes);
  return body;
}

/**
 * Checks the size of a request body against a limit. A limit of 0 disables the check.
 *
 * @throws {BodyTooLargeError} if the limit is exceeded.
 */
export function checkBodySize(sizeBytes: number, limitBytes: number): void {
  if (limitBytes > 0 && sizeBytes > limitBytes) throw new BodyTooLargeError(limitBytes);
}

/** Returns a signal that aborts if the client disconnects before it has received the response. */
export function clientSignal(reply: FastifyReply): AbortSignal {
  const abort = new AbortController();
  reply.raw.once("close", () => {
    if (!reply.raw.writableFinished) abort.abort(new CanceledError("client disconnected"));
  });
  return abort.signal;
}
