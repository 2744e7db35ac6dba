import type { IncomingMessage } from "node:http";
import { DomainError, InternalError, rejectionOf, RestatedError } from "@hearth/errors";
import { estimateDecompressedBytes } from "@hearth/formats/pprof";
import { isAbort, isExpected } from "@hearth/rpc";
import { callerOf, clientSignal, HttpRejection, readBody, waitToDecode } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import type { FastifyInstance, FastifyRequest } from "fastify";

import type { BodyLimit } from "../admit/admission.ts";
import type { Distributor } from "../push/distributor.ts";
import type { ArtificialDelay } from "./artificial-delay.ts";
import { type Mirror, MIRRORED_HEADER } from "./mirror.ts";

/** Dependencies of the HTTP routes that receive profiles. */
export interface WriteRouteDeps {
  readonly distributor: Distributor;
  readonly delay: ArtificialDelay;
  readonly mirror?: Mirror | undefined;
}

/** Makes the routes of `scope` receive bodies as bytes, regardless of their content type. */
export function readBodiesAsBytes(scope: FastifyInstance, deps: WriteRouteDeps): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser("*", (_request, _body, ignored) => ignored(null));
  // We read in a hook, because Fastify closes the connection when a parser fails. A client that is
  // still sending would then see a broken connection instead of our 413 or 429.
  scope.addHook("preValidation", async (request) => {
    const limit = deps.distributor.bodyLimit(tenantOf(request));
    const maxBytes = Math.min(limit.bytes || Infinity, request.routeOptions.bodyLimit);
    request.body = await readBody(request.raw, maxBytes, () => bodyTooLarge({ ...limit, bytes: maxBytes }));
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
export async function bodyOf(request: FastifyRequest, limit: BodyLimit): Promise<Uint8Array> {
  const body = request.body as Uint8Array;
  checkBodySize(body.length, limit);
  await chargeProfileMemory(request.raw, [body]);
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

/**
 * Delays the successful responses of all routes in `scope` by the delay that is configured for the
 * tenant. See {@link ArtificialDelay}.
 */
export function delayResponses(scope: FastifyInstance, deps: WriteRouteDeps): void {
  const startsMs = new WeakMap<FastifyRequest, number>();
  scope.addHook("onRequest", async (request) => {
    startsMs.set(request, deps.delay.start());
  });
  scope.addHook("onSend", async (request, reply) => {
    const startMs = startsMs.get(request);
    if (startMs === undefined || reply.statusCode >= 400) return;
    await deps.delay.wait({
      tenant: tenantOf(request),
      startMs,
      signal: clientSignal(reply),
      setHeader: (name, value) => void reply.header(name, value),
    });
  });
}

/**
 * Real profiles compress far less than this. A body that claims a higher ratio most likely exceeds
 * the size limit, and should get that error instead of a memory error, which invites a retry.
 */
const MAX_COUNTED_RATIO = 32;

/**
 * Charges a request for the memory that its profiles will take. A body is copied for a worker
 * thread, which decompresses it and returns batches of about the decompressed size.
 *
 * @throws {ResourceExhaustedError} if requests would hold too much memory.
 */
export async function chargeProfileMemory(
  request: IncomingMessage | undefined,
  bodies: readonly Uint8Array[],
): Promise<void> {
  let sizeBytes = 0;
  for (const body of bodies)
    sizeBytes += body.length + Math.min(estimateDecompressedBytes(body), body.length * MAX_COUNTED_RATIO);
  await waitToDecode(request, sizeBytes);
}

/**
 * Rethrows the error of a push with a `reason` code such as `internal_error`, so that the client
 * always receives error details. The shared code for timeouts, threads and connections sets none.
 */
export function throwWithReason(error: unknown): never {
  if (error instanceof DomainError) throw withRejection(error);
  if (isExpected(error) || error instanceof HttpRejection || isAbort(error)) throw error;
  throw new InternalError({ reason: "internal_error", problem: "internal error" }, { cause: error });
}

export function withRejection(error: DomainError): DomainError {
  return error.rejection ? error : new RestatedError(error, rejectionOf(error));
}
