import { base64Decode } from "@bufbuild/protobuf/wire";
import {
  type HandlerContext,
  type ContextValues,
  createContextValues,
  type Interceptor,
} from "@connectrpc/connect";
import { fastifyConnectPlugin } from "@connectrpc/connect-fastify";
import type { UniversalHandler } from "@connectrpc/connect/protocol";
import { rejection, shorten } from "@hearth/errors";
import {
  type AdmitCall,
  binaryOptions,
  CALL_IS_OVER,
  callerKey,
  gzipCompression,
  jsonOptions,
  mountServices,
  requestGate,
  requestIdKey,
  type ServiceRegistration,
  unaryMethods,
} from "@hearth/rpc";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { incomingRequestKey, withBoundedRequests } from "../limits/bounded-requests.ts";
import { callerOf } from "../access/callers.ts";
import { withConnectCorrections } from "./connect-corrections.ts";
import { methodNotAllowed, sendText } from "./not-found.ts";
import { noteTrailer } from "../observation/observed-requests.ts";
import { answerShortCall, isShortCall } from "./short-calls.ts";
import { withAnswerForm } from "./answer-form.ts";

export interface RpcRoutesOptions {
  readonly services: readonly ServiceRegistration[];
  readonly interceptors: readonly Interceptor[];
  /**
   * Decides about calls from clients. It is undefined on internal listeners, where each message
   * names its own tenants.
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

/** Serves `services` over Connect, gRPC and gRPC-Web. */
export function rpcRoutes(options: RpcRoutesOptions): (app: FastifyInstance) => Promise<void> {
  return async (app) => {
    const handlers = new Map<string, UniversalHandler>();
    const gate = requestGate(options.admit);
    const compressions = options.compress ? [gzipCompression] : [];
    app.addHook("onRequest", (request, reply, done) => {
      const handler = handlers.get(request.routeOptions.url ?? "");
      if (handler === undefined) return done();
      // The UI shows this ID with an error, so that operators can find the request in the log.
      if (request.headers.origin !== undefined) reply.raw.setHeader("X-Request-Id", request.id);
      if (refuse(request, reply, handler)) return;
      if (handler.method.methodKind !== "unary" || !isShortCall(request.raw)) return done();
      void answerShortCall(handler, { request, reply, contextValues: contextOf(request) }, done);
    });
    await app.register(fastifyConnectPlugin, {
      routes(router) {
        mountServices(router, options.services, options.readMaxBytes);
        const methods = unaryMethods(options.services, options.readMaxBytes);
        for (const [index, handler] of router.handlers.entries()) {
          const method = methods.get(handler.requestPath);
          const isBounded = method !== undefined && options.admit !== undefined;
          const bounds = { ...method!, maxFields: options.maxMessageFields };
          const bounded = isBounded ? withBoundedRequests(handler, bounds) : handler;
          const mended = withConnectCorrections(withAnswerForm(bounded, compressions));
          handlers.set(app.prefix + handler.requestPath, mended);
          router.handlers[index] = mended;
        }
      },
      contextValues: contextOf,
      interceptors: [...options.interceptors],
      acceptCompression: compressions,
      jsonOptions,
      binaryOptions,
      requestGate(context) {
        useSharedAbortReason(context);
        noteTrailer(context.values.get(incomingRequestKey), context.responseTrailer);
        gate(context);
      },
    });
  };
}

/**
 * Connect aborts each finished call without giving a reason, so Node creates an exception with a
 * stack trace. Supplying a shared reason instead saves about 4% of the CPU time of a small query.
 */
function useSharedAbortReason(context: HandlerContext & { abort?: (reason?: unknown) => void }): void {
  const { abort } = context;
  if (abort) context.abort = (reason = CALL_IS_OVER) => abort(reason);
}

function contextOf({ id, raw }: FastifyRequest): ContextValues {
  return createContextValues()
    .set(requestIdKey, id)
    .set(callerKey, callerOf(raw))
    .set(incomingRequestKey, raw);
}

/**
 * Rejects a request that is not a valid call of this RPC. Like connect-go, we answer a wrong HTTP
 * method with 405 and an `Allow` header, and a wrong content type with 415 and an `Accept-Post`
 * header. Fastify would omit these headers.
 *
 * @returns true if the request was rejected and a response has been sent.
 */
function refuse(request: FastifyRequest, reply: FastifyReply, handler: UniversalHandler): boolean {
  if (request.method === "POST") {
    const type = request.headers["content-type"];
    if (handler.supportedContentType(type ?? null)) return false;
    reply.header("Accept-Post", ACCEPTED_TYPES);
    const problem =
      type === undefined ? "content-type is missing" : `content-type is not supported: ${shorten(type)}`;
    const remedy = "use application/json or application/proto";
    sendText(reply, 415, rejection({ reason: "unsupported_media_type", problem, remedy }));
    return true;
  }
  // Methods without side effects may also be called with GET. We recognize such a call by its
  // `encoding` query parameter.
  if (handler.allowedMethods.includes(request.method) && isConnectGet(request))
    return refuseInvalidBase64(request, reply);
  methodNotAllowed(reply, ["POST"]);
  return true;
}

/**
 * Responds with 400 if the message in a GET request is marked as base64 but cannot be decoded.
 * Connect would report that as an internal error. Returns true if a response was sent.
 */
function refuseInvalidBase64(request: FastifyRequest, reply: FastifyReply): boolean {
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
