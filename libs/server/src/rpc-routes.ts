import { base64Decode } from "@bufbuild/protobuf/wire";
import { type ContextValues, createContextValues, type Interceptor } from "@connectrpc/connect";
import { fastifyConnectPlugin } from "@connectrpc/connect-fastify";
import type { UniversalHandler } from "@connectrpc/connect/protocol";
import { shorten } from "@hearth/errors";
import {
  binaryOptions,
  gzipCompression,
  jsonOptions,
  mountServices,
  requestGate,
  requestIdKey,
  type ServiceRegistration,
  type TenantResolver,
  unaryMethods,
} from "@hearth/rpc";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { incomingRequestKey, withBoundedRequests } from "./bounded-requests.ts";
import { withConnectCorrections } from "./connect-corrections.ts";
import { methodNotAllowed, sendText } from "./not-found.ts";
import { answerShortCall, isShortCall } from "./short-calls.ts";
import { withAnswerForm } from "./answer-form.ts";

export interface RpcRoutesOptions {
  readonly services: readonly ServiceRegistration[];
  readonly interceptors: readonly Interceptor[];
  /** Undefined on an internal listener, where messages contain their tenants. */
  readonly resolveTenants: TenantResolver | undefined;
  /** Size limit of messages for services without their own limit. */
  readonly readMaxBytes: number;
  /** Limit of fields in a client's message. */
  readonly maxMessageFields: number;
  /** Whether to support gzip. Between Hearth's own processes it costs more than it saves. */
  readonly compress: boolean;
}

/** Serves `services` over Connect, gRPC and gRPC-Web. */
export function rpcRoutes(options: RpcRoutesOptions): (app: FastifyInstance) => Promise<void> {
  return async (app) => {
    const handlers = new Map<string, UniversalHandler>();
    const compressions = options.compress ? [gzipCompression] : [];
    app.addHook("onRequest", (request, reply, done) => {
      const handler = handlers.get(request.routeOptions.url ?? "");
      if (handler === undefined) return done();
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
          const isBounded = method !== undefined && options.resolveTenants !== undefined;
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
      requestGate: requestGate(options.resolveTenants),
    });
  };
}

function contextOf({ id, raw }: FastifyRequest): ContextValues {
  return createContextValues().set(requestIdKey, id).set(incomingRequestKey, raw);
}

/**
 * Refuses requests that are not valid calls of the method, with the status and headers of
 * connect-go: 405 with `Allow`, 415 with `Accept-Post`. Fastify would omit these headers.
 *
 * @returns true if it has sent a response.
 */
function refuse(request: FastifyRequest, reply: FastifyReply, handler: UniversalHandler): boolean {
  if (request.method === "POST") {
    const type = request.headers["content-type"];
    if (handler.supportedContentType(type ?? null)) return false;
    reply.header("Accept-Post", ACCEPTED_TYPES);
    const problem =
      type === undefined ? "content-type is missing" : `content-type is not supported: ${shorten(type)}`;
    sendText(reply, 415, `${problem}; use application/json or application/proto`);
    return true;
  }
  // Methods without side effects may be called with GET. Such a call has the parameter `encoding`.
  if (handler.allowedMethods.includes(request.method) && isConnectGet(request))
    return refuseInvalidBase64(request, reply);
  methodNotAllowed(reply, ["POST"]);
  return true;
}

/** Connect would report such a message as an internal error. */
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
