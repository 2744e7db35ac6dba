import { callerOf, HttpRejection, readBody } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { BodyLimit } from "../admit/body-limit.ts";
import type { Distributor } from "../push/distributor.ts";
import type { ArtificialDelay } from "./artificial-delay.ts";
import { chargeProfileMemory } from "./profile-memory.ts";
import { type Mirror, MIRRORED_HEADER } from "./mirror/mirror.ts";

/** Dependencies of the HTTP routes that receive profiles. */
export interface WriteRouteDeps {
  readonly distributor: Distributor;
  readonly delay: ArtificialDelay;
  readonly mirror?: Mirror | undefined;
}

/** Makes the routes of `scope` receive bodies as bytes, regardless of their content type. */
export function readBodiesAsBytes(scope: FastifyInstance, deps: WriteRouteDeps): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser("*", async (request: FastifyRequest) => {
    const limit = deps.distributor.bodyLimit(tenantOf(request));
    const maxBytes = Math.min(limit.bytes || Infinity, request.routeOptions.bodyLimit);
    return readBody(request.raw, maxBytes, () => bodyTooLarge({ ...limit, bytes: maxBytes }));
  });
}

/**
 * Rejects requests that have no valid tenant, or whose `Content-Length` exceeds the tenant's limit.
 * The check runs before the body is read.
 */
export function rejectByHeaders(scope: FastifyInstance, deps: WriteRouteDeps): void {
  scope.addHook("onRequest", async (request) => {
    const limit = deps.distributor.bodyLimit(tenantOf(request));
    checkBodySize(Number(request.headers["content-length"] ?? 0), limit);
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
 * Returns the mirror (a second server) that should receive a copy of the request. Returns undefined
 * if mirroring is disabled or the request is itself a mirrored copy.
 */
export function mirrorFor(request: FastifyRequest, { mirror }: WriteRouteDeps): Mirror | undefined {
  return MIRRORED_HEADER in request.headers ? undefined : mirror;
}

/**
 * Returns the request body, as read by {@link readBodiesAsBytes}.
 *
 * @throws {HttpRejection} if the body exceeds the limit.
 * @throws {ResourceExhaustedError} if there is no memory for preparing it.
 */
export function bodyOf(request: FastifyRequest, limit: BodyLimit): Uint8Array {
  const body = request.body instanceof Uint8Array ? request.body : new Uint8Array(0);
  checkBodySize(body.length, limit);
  chargeProfileMemory(request.raw, [body]);
  return body;
}

function checkBodySize(sizeBytes: number, limit: BodyLimit): void {
  if (limit.bytes > 0 && sizeBytes > limit.bytes) throw bodyTooLarge(limit);
}

function bodyTooLarge({ bytes, key, setting }: BodyLimit): HttpRejection {
  return new HttpRejection(413, {
    reason: "body_size_limit_exceeded",
    problem: `request body too large: limit_bytes=${bytes} (${key})`,
    setting,
    remedy: "send smaller requests or raise the limit",
  });
}
