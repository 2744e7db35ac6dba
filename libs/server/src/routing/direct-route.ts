import type { IncomingMessage, ServerResponse } from "node:http";

import { toBinary } from "@bufbuild/protobuf";
import { createContextValues, type HandlerContext } from "@connectrpc/connect";
import { invokeUnaryImplementation } from "@connectrpc/connect/protocol";
import { errorToJsonBytes } from "@connectrpc/connect/protocol-connect";
import { InvalidArgumentError } from "@hearth/errors";
import {
  callerKey,
  callerTimeKey,
  httpStatusOf,
  requestGate,
  requestIdKey,
  toConnectError,
  type UnaryMethod,
  unaryMethods,
} from "@hearth/rpc";
import { deadline, systemClock } from "@hearth/runtime";

import { incomingRequestKey } from "../limits/bounded-requests.ts";
import { callerOf } from "../access/callers.ts";
import { checkBinaryDecodeCost, decodeMessage } from "../limits/message-bounds.ts";
import { dropOverlongTimeouts } from "./normalize-request.ts";
import { countRequest, type RequestCounting, routeLabel } from "../observation/instrumentation.ts";
import { connectFailure, noteFailure } from "../observation/observed-requests.ts";
import { readBody } from "../limits/read-body.ts";
import { clientSignal } from "../observation/client-signal.ts";
import type { RpcRoutesOptions } from "./rpc-routes.ts";

const CONTENT_TYPE = "application/proto";

export interface DirectRouteOptions extends RpcRoutesOptions {
  readonly pathPrefix: string;
  /**
   * The metrics and clock for counting calls as HTTP requests. This field is undefined on internal
   * listeners, which count calls as RPCs instead.
   */
  readonly counting: RequestCounting | undefined;
  readonly nextRequestId: () => string;
}

interface DirectMethod extends UnaryMethod {
  /** The value of the `route` label in this method's metrics. */
  readonly label: string;
  /** Checks a call before its body is read, and throws to reject it. */
  readonly gate: ReturnType<typeof requestGate>;
}

/**
 * Creates a fast path for the most frequent kind of call: unary, binary and uncompressed, over
 * HTTP/1.1. The fast path speaks the Connect protocol and uses the same header checks and
 * interceptors as the normal path. However, it bypasses Fastify and Connect's stream pipeline,
 * whose overhead is several times the cost of the call itself.
 *
 * The fast path cannot compress responses. On a client-facing listener, it therefore serves only
 * methods with an empty response, such as pushes from agents. On an internal listener, it serves
 * every unary method.
 *
 * @returns a handler that returns true if it takes care of the request. If it returns false, the
 *   caller must pass the request to Fastify.
 */
export function directRoute(
  options: DirectRouteOptions,
): (request: IncomingMessage, response: ServerResponse) => boolean {
  const methods = directMethods(options);
  return (request, response) => {
    const method = isPlainCall(request) ? methods.get(request.url ?? "") : undefined;
    if (method === undefined) return false;
    dropOverlongTimeouts(request.headers);
    if (options.counting) {
      countRequest({ method: "POST", route: method.label }, request, response, options.counting);
    }
    void handle(method, options, request, response);
    return true;
  };
}

/**
 * Returns the methods that can use the fast path, keyed by their full URL path (including the path
 * prefix).
 */
function directMethods(options: DirectRouteOptions): ReadonlyMap<string, DirectMethod> {
  const methods = new Map<string, DirectMethod>();
  const gate = requestGate(options.admit, options.services);
  for (const [path, method] of unaryMethods(options.services, options.readMaxBytes)) {
    const hasEmptyResponse = method.spec.method.output.fields.length === 0;
    // Only client-facing listeners have `admit`.
    if (options.admit !== undefined && !hasEmptyResponse) continue;
    const url = options.pathPrefix + path;
    methods.set(url, { ...method, label: routeLabel(url), gate });
  }
  return methods;
}

function isPlainCall({ method, headers, httpVersionMajor }: IncomingMessage): boolean {
  return (
    httpVersionMajor === 1 &&
    method === "POST" &&
    headers["content-type"] === CONTENT_TYPE &&
    headers["content-encoding"] === undefined &&
    (headers["connect-protocol-version"] ?? "1") === "1"
  );
}

async function handle(
  method: DirectMethod,
  options: DirectRouteOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  try {
    const body = await call(method, options, request, response);
    response.writeHead(200, { "content-type": CONTENT_TYPE, "content-length": body.length }).end(body);
  } catch (error) {
    sendError(response, error);
  }
}

async function call(
  { spec, readMaxBytes, gate }: DirectMethod,
  options: DirectRouteOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<Uint8Array> {
  const timeoutMs = timeoutOf(request);
  const gone = clientSignal({ raw: response });
  // Connect's own timer would also count the time in which this process could not run. A caller
  // that is no longer waiting disconnects, which ends the call too.
  using limit = timeoutMs === undefined ? undefined : deadline(timeoutMs, systemClock, gone);
  // `createHandlerContext` would add two abort controllers, for a timer that we don't use.
  const context: HandlerContext = {
    service: spec.method.parent,
    method: spec.method,
    protocolName: "connect",
    requestMethod: "POST",
    url: request.url ?? "",
    signal: limit?.signal ?? gone,
    timeoutMs: () => undefined,
    requestHeader: new Headers(request.headers as Record<string, string>),
    responseHeader: new Headers(),
    responseTrailer: new Headers(),
    values: createContextValues()
      .set(requestIdKey, options.nextRequestId())
      .set(callerKey, callerOf(request))
      .set(callerTimeKey, timeoutMs ?? Infinity)
      .set(incomingRequestKey, request),
  };
  try {
    gate(context);
    const body = await readBody(request, readMaxBytes);
    if (options.admit !== undefined) checkBinaryDecodeCost(spec.method.input, body, options.maxMessageFields);
    const input = decodeMessage(spec.method.input, body);
    const message = await invokeUnaryImplementation(spec, context, input, [...options.interceptors]);
    return toBinary(spec.method.output, message);
  } finally {
    for (const [name, value] of context.responseHeader) response.setHeader(name, value);
  }
}

function timeoutOf(request: IncomingMessage): number | undefined {
  const header = request.headers["connect-timeout-ms"];
  if (header === undefined) return undefined;
  if (typeof header === "string" && /^\d{1,10}$/.test(header)) return Number(header);
  throw new InvalidArgumentError(`protocol error: invalid connect timeout value: ${String(header)}`);
}

function sendError(response: ServerResponse, thrown: unknown): void {
  const error = toConnectError(thrown);
  noteFailure(response.req, connectFailure(error));
  const body = errorToJsonBytes(error, undefined);
  // If the error came from another process, its metadata holds that process's response headers,
  // which we must not forward to our client.
  if (!error.isWireError) error.metadata.forEach((value, name) => response.setHeader(name, value));
  response
    .writeHead(httpStatusOf(error.code), {
      "content-type": "application/json",
      "content-length": body.length,
    })
    .end(body);
}
