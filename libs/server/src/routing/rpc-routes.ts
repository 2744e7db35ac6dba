import type { IncomingHttpHeaders } from "node:http";

import { base64Decode } from "@bufbuild/protobuf/wire";
import {
  type ConnectRouter,
  type ConnectRouterOptions,
  type ContextValues,
  createContextValues,
  type Interceptor,
} from "@connectrpc/connect";
import { fastifyConnectPlugin } from "@connectrpc/connect-fastify";
import type { Compression, UniversalHandler } from "@connectrpc/connect/protocol";
import { rejection, shorten } from "@hearth/errors";
import {
  type AdmitCall,
  binaryOptions,
  callerKey,
  callerTimeKey,
  gzipCompression,
  jsonOptions,
  mountServices,
  receivedMessageInterceptor,
  requestGate,
  requestIdKey,
  type RequestMetrics,
  serverInterceptors,
  type ServiceRegistration,
  unaryMethods,
} from "@hearth/rpc";
import { type Clock, deadline, ResponseLimit, systemClock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { authorityOf } from "@hearth/tenancy";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { incomingRequestKey, withBoundedRequests } from "../limits/bounded-requests.ts";
import { responseInterceptor } from "../limits/bounded-responses.ts";
import { DEFAULT_MAX_FIELDS } from "../limits/message-bounds.ts";
import { callerOf } from "../access/callers.ts";
import { tenantInterceptor } from "../access/internal-calls.ts";
import { abortOnFailedWrite, withConnectCorrections } from "./connect-corrections.ts";
import { methodNotAllowed, sendText } from "./plain-errors.ts";
import { noteTrailer } from "../observation/observed-requests.ts";
import { withResponseForm } from "./response-form.ts";

export interface RpcRoutesOptions {
  readonly services: readonly ServiceRegistration[];
  readonly interceptors: readonly Interceptor[];
  /**
   * Authorizes calls from clients. It is undefined on internal listeners, where each message names
   * its own tenants.
   */
  readonly admit: AdmitCall | undefined;
  /** The maximum message size for services that do not set their own limit. */
  readonly readMaxBytes: number;
  /** The maximum number of fields in a message from a client. */
  readonly maxMessageFields: number;
  /**
   * Whether to support gzip. We turn it off between Hearth's own processes, where compression costs
   * more than it saves.
   */
  readonly compress: boolean;
}

/** The settings of a listener that bound each call. */
export interface CallBounds {
  /**
   * The maximum size of a request body on plain HTTP routes. It also limits RPC messages, unless
   * the service sets its own limit.
   */
  readonly readMaxBytes: number;
  /** The maximum size of the response to a client's unary call. By default, there is no limit. */
  readonly maxResponseBytes?: number;
  /**
   * The maximum number of fields in a message from a client, counting the fields of nested messages
   * too. Defaults to 50,000.
   */
  readonly maxMessageFields?: number;
  /** The maximum duration of a unary call. */
  readonly maxCallMs: number;
}

export interface RpcDeps extends Pick<RpcRoutesOptions, "services" | "admit"> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: RequestMetrics;
  /** Writes calls to the audit log. */
  readonly audit?: Interceptor | undefined;
}

/** Chooses the interceptors and limits for calls that arrive on a port or through `gateway.ts`. */
export function rpcOptions(
  bounds: CallBounds,
  { services, admit, audit, clock, logger, metrics }: RpcDeps,
): RpcRoutesOptions {
  const isInternal = admit === undefined;
  return {
    services,
    interceptors: [
      receivedMessageInterceptor(),
      callerDeadlineInterceptor,
      ...serverInterceptors({
        logger,
        clock,
        maxDurationMs: bounds.maxCallMs,
        ...(isInternal ? { metrics } : {}),
      }),
      isInternal
        ? tenantInterceptor()
        : responseInterceptor(new ResponseLimit(bounds.maxResponseBytes ?? Infinity)),
      ...(audit ? [audit] : []),
    ],
    admit,
    readMaxBytes: bounds.readMaxBytes,
    maxMessageFields: bounds.maxMessageFields ?? DEFAULT_MAX_FIELDS,
    compress: !isInternal,
  };
}

/** Serves `services` over Connect, gRPC and gRPC-Web. */
export function rpcRoutes(options: RpcRoutesOptions): (app: FastifyInstance) => Promise<void> {
  return async (app) => {
    const handlers = new Map<string, UniversalHandler>();
    app.addHook("onRequest", (request, reply, done) => {
      const handler = handlers.get(request.routeOptions.url ?? "");
      if (handler === undefined) return done();
      // The UI shows this ID with an error, so that operators can find the request in the log.
      if (request.headers.origin !== undefined) reply.raw.setHeader("X-Request-Id", request.id);
      if (reject(request, reply, handler) || rejectInvalidHost(request, reply)) return;
      abortOnFailedWrite(reply.raw);
      done();
    });
    // Responses of Connect's plugin bypass this hook. If the plugin fails, it only prints the
    // error, and Fastify would send an empty 200, which looks like an accepted push.
    app.addHook("onSend", (_request, reply, _payload, done) => {
      if (reply.statusCode === 200) reply.code(500);
      done();
    });
    await app.register(fastifyConnectPlugin, {
      ...routerOptions(options),
      routes(router) {
        mountRpcs(router, options);
        for (const handler of router.handlers) handlers.set(app.prefix + handler.requestPath, handler);
      },
      contextValues: contextOf,
    });
  };
}

/** Returns the options for the router that {@link mountRpcs} fills. */
export function routerOptions(options: RpcRoutesOptions): ConnectRouterOptions {
  const gate = requestGate(options.admit, options.services);
  return {
    interceptors: [...options.interceptors],
    acceptCompression: compressionsOf(options),
    jsonOptions,
    binaryOptions,
    requestGate(context) {
      noteTrailer(context.values.get(incomingRequestKey), context.responseTrailer);
      gate(context);
    },
  };
}

/** Adds the services to `router`, and wraps their handlers in the bounds for requests. */
export function mountRpcs(router: ConnectRouter, options: RpcRoutesOptions): void {
  mountServices(router, options.services, options.readMaxBytes);
  const methods = unaryMethods(options.services, options.readMaxBytes);
  for (const [index, handler] of router.handlers.entries()) {
    const method = methods.get(handler.requestPath);
    const isBounded = method !== undefined && options.admit !== undefined;
    const bounds = { ...method!, maxFields: options.maxMessageFields };
    const bounded = isBounded ? withBoundedRequests(handler, bounds) : handler;
    router.handlers[index] = withConnectCorrections(withResponseForm(bounded, compressionsOf(options)));
  }
}

function compressionsOf({ compress }: RpcRoutesOptions): Compression[] {
  return compress ? [gzipCompression] : [];
}

function contextOf({ id, raw }: FastifyRequest): ContextValues {
  return createContextValues()
    .set(requestIdKey, id)
    .set(callerKey, callerOf(raw))
    .set(callerTimeKey, takeTimeoutMs(raw.headers))
    .set(incomingRequestKey, raw);
}

/**
 * Removes the timeout of a unary call from its headers, and returns it. Connect's own timer would
 * also count the time in which this process could not run, and fail calls on a starved machine.
 * An invalid timeout stays, for Connect to reject.
 */
function takeTimeoutMs(headers: IncomingHttpHeaders): number {
  const timeout = String(headers["connect-timeout-ms"]);
  const isStream = headers["content-type"]?.includes("connect+") === true;
  if (isStream || !/^\d{1,10}$/u.test(timeout)) return Infinity;
  delete headers["connect-timeout-ms"];
  return Number(timeout);
}

const callerDeadlineInterceptor: Interceptor = (next) => async (request) => {
  const timeoutMs = request.contextValues.get(callerTimeKey);
  if (timeoutMs === Infinity || request.stream) return next(request);
  using limit = deadline(timeoutMs, systemClock, request.signal);
  return await next({ ...request, signal: limit.signal });
};

/**
 * Rejects a request that is not a valid call of this RPC. Like connect-go, we respond to a wrong
 * HTTP method with 405 and an `Allow` header, and a wrong content type with 415 and an
 * `Accept-Post` header. Fastify would omit these headers.
 *
 * @returns true if the request was rejected and a response has been sent.
 */
function reject(request: FastifyRequest, reply: FastifyReply, handler: UniversalHandler): boolean {
  if (request.method === "POST") {
    const type = request.headers["content-type"];
    if (handler.supportedContentType(type ?? null)) return false;
    reply.header("Accept-Post", ACCEPTED_TYPES);
    const problem =
      type === undefined ? "content-type is missing" : `content-type is not supported: ${shorten(type)}`;
    const family = handler.method.methodKind === "unary" ? "application/" : "application/connect+";
    const remedy = `use ${family}json or ${family}proto`;
    sendText(reply, 415, rejection({ reason: "unsupported_media_type", problem, remedy }));
    return true;
  }
  // Methods without side effects may also be called with GET. We recognize such a call by its
  // `encoding` query parameter.
  if (handler.allowedMethods.includes(request.method) && isConnectGet(request))
    return rejectInvalidBase64(request, reply);
  methodNotAllowed(reply, ["POST"]);
  return true;
}

/**
 * Responds with 400 if the message in a GET request is marked as base64 but cannot be decoded.
 * Connect would report that as an internal error. Returns true if a response was sent.
 */
function rejectInvalidBase64(request: FastifyRequest, reply: FastifyReply): boolean {
  const parameters = new URLSearchParams(request.url.slice(request.url.indexOf("?")));
  const message = parameters.get("message") ?? "";
  try {
    if (parameters.get("base64") === "1") base64Decode(message);
    return false;
  } catch {
    void reply.code(400).send({
      code: "invalid_argument",
      message: `message is not base64, although base64=1 says so: ${shorten(message)}`,
    });
    return true;
  }
}

/** Connect's plugin would print an invalid host to the log, where it could pose as a log line. */
function rejectInvalidHost({ headers }: FastifyRequest, reply: FastifyReply): boolean {
  if (URL.canParse(`http://${authorityOf(headers)}`)) return false;
  sendText(reply, 400, "the header Host is missing or invalid");
  return true;
}

function isConnectGet(request: FastifyRequest): boolean {
  return "encoding" in (request.query as Readonly<Record<string, unknown>>);
}

const ACCEPTED_TYPES = [
  "application/grpc",
  "application/grpc+json",
  "application/grpc+proto",
  "application/grpc-web",
  "application/grpc-web+json",
  "application/grpc-web+proto",
  "application/json",
  "application/json; charset=utf-8",
  "application/proto",
].join(", ");
