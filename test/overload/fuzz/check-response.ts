import type { Seed } from "./seeds.ts";

export interface FuzzResponse {
  readonly status: number;
  readonly contentType: string;
  readonly grpcStatus: string | undefined;
  readonly body: Uint8Array;
}

/**
 * Whether a request comes from an external client or from another component of Hearth. The server
 * may return a `data_loss` error to another component, but never to a client.
 */
export type Caller = "client" | "component";

/**
 * The Connect error codes that indicate a bad request or an exceeded limit, as opposed to a server
 * fault.
 */
const CLIENT_CODES = new Set([
  "canceled",
  "invalid_argument",
  "deadline_exceeded",
  "not_found",
  "already_exists",
  "permission_denied",
  "resource_exhausted",
  "failed_precondition",
  "aborted",
  "out_of_range",
  "unimplemented",
  "unauthenticated",
]);
/**
 * The numeric gRPC codes that indicate a server fault: `unknown`, `internal`, `unavailable` and
 * `data_loss`.
 */
const SERVER_STATUSES: ReadonlySet<number> = new Set([2, 13, 14, 15]);
/**
 * Matches the errors for a message that cannot be decoded or uses an unknown compression. gRPC
 * reports these as `internal`, but we do not count them as server faults.
 */
const UNREADABLE_MESSAGE = /parse%20binary|received%20compressed%20envelope/u;
/** Matches the `data_loss` error code, either by name or by number (15). */
const CORRUPTION = /^\{"code":"data_loss"|grpc-status: ?15\b|^15$/u;
const UNIMPLEMENTED = 501;
/**
 * The HTTP status for an invalid upload to `/ingest`. Responses with this status carry the error
 * code `unknown`, as they do in Pyroscope, so we do not check their error code.
 */
const UNPROCESSABLE = 422;
const DEADLINE = 504;
/** How many bytes to inspect at each end of a large response. */
const CHECKED_BYTES = 50_000;
/** Matches stack traces and source file paths, which must never leak into an error response. */
const INTERNALS = /\n\s+at |\/src\/[\w/-]+\.ts|node:internal/u;

/**
 * Checks the response to a mutated request. Returns a description of the problem, or undefined if
 * the response is acceptable.
 */
export function checkResponse(request: Seed, response: FuzzResponse, caller: Caller): string | undefined {
  const { status, body } = response;
  const text = textOf(body);
  if (caller === "component" && CORRUPTION.test(response.grpcStatus ?? text)) return undefined;
  if (status >= 500 && status !== UNIMPLEMENTED && status !== DEADLINE)
    return `status ${status}: ${text.slice(0, 300)}`;
  if (status >= 400 && INTERNALS.test(text)) return `it exposes internals: ${text.slice(0, 300)}`;
  return checkGrpc(response, text) ?? checkJson(request, response);
}

/**
 * Returns a response body as text, omitting the middle if the body is large. Only the two ends
 * matter, because errors appear at the start and the gRPC-Web status appears at the end.
 */
function textOf(body: Uint8Array): string {
  const isShort = body.length <= 2 * CHECKED_BYTES;
  const ends = isShort ? [body] : [body.subarray(0, CHECKED_BYTES), body.subarray(-CHECKED_BYTES)];
  return Buffer.concat(ends).toString("latin1");
}

/**
 * Checks that the gRPC status does not indicate a server fault. The status is read from the headers
 * or, for gRPC-Web, from the body. A status sent in HTTP trailers is not available here and goes
 * unchecked.
 */
function checkGrpc({ contentType, grpcStatus }: FuzzResponse, text: string): string | undefined {
  const isWeb = /^application\/grpc-web(?:\+|$)/u.test(contentType);
  const status = grpcStatus ?? (isWeb ? /grpc-status:\s*(\d+)/iu.exec(text)?.[1] : undefined);
  if (status === undefined)
    return isWeb ? `gRPC-Web response without a status: ${text.slice(0, 300)}` : undefined;
  const isOurs = SERVER_STATUSES.has(Number(status)) && !UNREADABLE_MESSAGE.test(text);
  return isOurs ? `gRPC status ${status}: ${text.slice(0, 300)}` : undefined;
}

function checkJson({ method }: Seed, { status, contentType, body }: FuzzResponse): string | undefined {
  if (!contentType.startsWith("application/json") || method === "HEAD") return undefined;
  const json = parsed(body);
  if (json === undefined) return `broken JSON: ${Buffer.from(body).toString("latin1").slice(0, 300)}`;
  if (status < 400 || status === UNPROCESSABLE) return undefined;
  const { code, message } = json as { code?: unknown; message?: unknown };
  const isRejection = isClientCode(code) && (message === undefined || typeof message === "string");
  return isRejection ? undefined : `unexpected error: ${JSON.stringify(json).slice(0, 300)}`;
}

/**
 * Returns whether an error code indicates a client error. The code is a name in Connect responses,
 * and a number (as in `google.rpc.Status`) in OTLP responses.
 */
function isClientCode(code: unknown): boolean {
  return typeof code === "number" ? !SERVER_STATUSES.has(code) : CLIENT_CODES.has(String(code));
}

function parsed(body: Uint8Array): object | undefined {
  try {
    return JSON.parse(Buffer.from(body).toString()) as object;
  } catch {
    return undefined;
  }
}
