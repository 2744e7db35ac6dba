import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Http2ServerRequest } from "node:http2";

import type { Auth, InternalToken } from "@hearth/auth";
import { invariant } from "@hearth/errors";
import { acceptAnyUtf8, type RequestMetrics, type ServiceRegistration } from "@hearth/rpc";
import { type Clock, systemRandom } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CallerSettings } from "@hearth/tenancy";
import { fastify, type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";

import { countPlainResponses } from "./limits/bounded-responses.ts";
import { crossOriginProtection } from "./access/cross-origin-protection.ts";
import {
  admitByRole,
  auditInterceptor,
  callRoles,
  declaredCalls,
  type DeclaredRoute,
  enforceRouteRoles,
} from "./access/roles.ts";
import { identifyCaller } from "./access/callers.ts";
import { internalTokenCheck } from "./access/internal-calls.ts";
import { refuseFalseTenants } from "./access/named-tenants.ts";
import { limitConnections, type OpenConnections } from "./connections/open-connections.ts";
import { type ConnectionLimits, DualProtocolServer } from "./connections/dual-protocol-server.ts";
import type { TlsSource } from "./connections/tls-acceptor.ts";
import { Drain } from "./connections/drain.ts";
import { addDefaultContentType, dropOverlongTimeouts, requestPath } from "./routing/normalize-request.ts";
import { type HealthStatus, healthService } from "./operations/health.ts";
import { countRequests, traceRequests } from "./observation/instrumentation.ts";
import { alsoListenOnLoopback, listenOn } from "./connections/listen.ts";
import { handleUnrouted, plainErrorHandler } from "./routing/plain-errors.ts";
import { observe, type RequestObserver } from "./observation/observed-requests.ts";
import {
  admitCalls,
  restrictDeletionRoutes,
  restrictOperatorRoutes,
  type OperatorAccess,
} from "./access/operator-access.ts";
import { compressPlainResponses } from "./routing/response-gzip.ts";
import { admission } from "./limits/admission.ts";
import { discardUnreadBody } from "./limits/read-body.ts";
import { type CallBounds, rpcOptions, rpcRoutes, type RpcRoutesOptions } from "./routing/rpc-routes.ts";

export interface ListenerSettings extends CallBounds {
  /** The address to listen on, or an empty string to listen on all IPv6 and IPv4 addresses. */
  readonly host: string;
  /**
   * The port to listen on. Pass 0 to pick a free port, which {@link HearthServer.port} then
   * reports.
   */
  readonly port: number;
  /** The path prefix for all routes, such as `/profiles`, or an empty string for no prefix. */
  readonly pathPrefix: string;
  readonly limits: ConnectionLimits;
  /**
   * Additional host names that a browser may use for changes, and on a loopback address also for
   * reading. By default, only `localhost` and IP addresses are allowed.
   */
  readonly trustedHosts?: readonly string[];
  /**
   * The limit on the bytes that clients' requests and responses hold in flight. If it is 0 or
   * omitted, there is no limit.
   */
  readonly maxRequestMemoryBytes?: number;
  /** How long the server waits for pending requests during shutdown before it aborts them. */
  readonly gracefulShutdownTimeoutMs: number;
  /** If this is absent, connections are not encrypted. */
  readonly tls?: TlsSource | undefined;
}

/**
 * A function that registers plain HTTP routes. Their paths are relative to the listener's path
 * prefix.
 */
export type Routes = (app: FastifyInstance) => void | Promise<void>;

export interface OperatorFunctions {
  readonly services: readonly ServiceRegistration[];
  readonly routes: readonly Routes[];
  readonly access: OperatorAccess;
}

const NO_OPERATOR: OperatorFunctions = { services: [], routes: [], access: { type: "anybody" } };

export interface ServerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: RequestMetrics;
  readonly health: HealthStatus;
  readonly services: readonly ServiceRegistration[];
  readonly routes: readonly Routes[];
  /**
   * Says how to identify callers. If this is set, the listener is client-facing, and its metrics
   * count calls as HTTP requests.
   *
   * Omit it for an internal listener. Internal listeners read the tenants from the request message,
   * count calls as RPCs and do not use compression.
   */
  readonly callers?: CallerSettings;
  /** Checks credentials and roles on a client-facing listener. It overrides `operator.access`. */
  readonly auth?: Auth | undefined;
  /** Checks the callers of an internal listener. If such a listener uses TLS, it is mutual TLS. */
  readonly internalToken?: InternalToken | undefined;
  /** The RPCs and routes for operators on a client-facing listener, and who may make changes. */
  readonly operator?: OperatorFunctions | undefined;
  /** Learns how requests end, including those that are rejected before they reach a handler. */
  readonly observer?: RequestObserver | undefined;
  /**
   * The connection limit that all ports of a process share. By default, this port gets its own.
   */
  readonly connections?: OpenConnections | undefined;
}

/**
 * The length of the queue of unaccepted connections. Node accepts one connection per iteration of
 * the event loop, and its default of 511 would overflow in a burst.
 */
const BACKLOG = 4096;

export const defaultLimits: ConnectionLimits = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 60_000,
  idleTimeoutMs: 120_000,
  stallTimeoutMs: 180_000,
  maxConcurrentStreams: 250,
};

/**
 * Creates a server that handles all supported protocols on a single port. The port is not opened
 * until `listen()` is called.
 *
 * @throws {InvariantError} if an RPC for clients declares no role.
 */
export function createServer(settings: ListenerSettings, deps: ServerDeps): HearthServer {
  return new HearthServer(settings, deps);
}

/** A server that handles both RPCs and plain HTTP routes on one port. */
export class HearthServer implements AsyncDisposable {
  readonly #settings: ListenerSettings;
  readonly #clock: Clock;
  readonly #app: FastifyInstance;
  readonly #drain: Drain;
  readonly #closing = new AbortController();
  #closeLoopback: () => void = () => undefined;
  #closed: Promise<void> | undefined;

  constructor(settings: ListenerSettings, deps: ServerDeps) {
    this.#settings = settings;
    this.#clock = deps.clock;
    this.#drain = new Drain(deps.clock);
    acceptAnyUtf8();
    const { services: operatorServices, access } = deps.operator ?? NO_OPERATOR;
    const services = [
      ...deps.services,
      ...operatorServices,
      healthService(deps.health, this.#closing.signal),
    ];
    const roles = callRoles(deps.callers ? services : []);
    const declared = declaredCalls(roles);
    const { auth } = deps;
    const admitCall = auth
      ? admitByRole(auth, roles)
      : deps.callers && admitCalls(operatorServices, roles, access);
    const rpc = rpcOptions(settings, {
      ...deps,
      services,
      admit: admitCall && refuseFalseTenants(admitCall, roles),
      audit: auth && auditInterceptor(auth, roles),
    });
    const rejectsCrossOrigin = crossOriginProtection({
      trustedHosts: [],
      ...settings,
      ...rpc,
      auth,
      declared,
    });
    const rejectsUnauthenticated = internalTokenCheck(deps.internalToken, settings.tls !== undefined);
    const callers = {
      multitenancyEnabled: deps.callers?.multitenancyEnabled ?? false,
      identify: auth?.identify,
    };
    const admit = admission(settings, { ...deps, declared });
    this.#app = createApp(settings, deps, ({ raw: request, routeOptions }, { raw: response }) => {
      const caller = identifyCaller(request, callers);
      this.#drain.noteRequest(request.url ?? "");
      if (this.#drain.hasBegun) closeAfterResponse(request, response);
      // Nearly every response depends on the tenant, which shared caches know nothing about.
      // Routes with public content replace this header.
      if (deps.callers) response.setHeader("cache-control", "private, no-store");
      // A token or a proxy may have chosen the tenant, and the command needs it for its links.
      if (callers.multitenancyEnabled && caller.tenants.length === 1)
        response.setHeader("x-hearth-tenant", caller.tenants[0]!);
      if (deps.observer) observe(request, response, deps.observer, settings.pathPrefix);
      return (
        admit({ request, response, caller, route: routeOptions.url }) &&
        !rejectsUnauthenticated(request, response) &&
        !rejectsCrossOrigin(request, response, routeOptions.url)
      );
    });
    addRoutes(this.#app, settings, { ...deps, rpc, declared });
  }

  get #server(): Server {
    return this.#app.server;
  }

  /**
   * Starts accepting connections on the configured address and port.
   *
   * @throws if the port is in use.
   */
  async listen(): Promise<void> {
    const { host, port } = this.#settings;
    await this.#app.ready();
    await listenOn(host, async (address) => {
      await this.#app.listen({ host: address, port, backlog: BACKLOG });
    });
    if (host === "localhost") this.#closeLoopback = await alsoListenOnLoopback(this.#server, this.port);
  }

  get port(): number {
    const address = this.#server.address();
    invariant(address !== null && typeof address === "object", "the server is listening");
    return address.port;
  }

  /** Allows the process to exit even though the server is still listening. */
  unref(): void {
    this.#server.unref();
  }

  /**
   * Keeps serving until requests stop arriving or `limitMs` has passed. Meanwhile, clients are
   * asked to reconnect, because a TCP load balancer can only move a client to another server when
   * the client opens a new connection.
   */
  drain(limitMs: number): Promise<void> {
    return this.#drain.untilQuiet(limitMs);
  }

  /**
   * Stops listening, ends the health service's `Watch` streams, closes idle connections and waits
   * for pending requests. Requests that are still running after `gracefulShutdownTimeoutMs` are
   * aborted. It is safe to call this more than once.
   */
  [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#closing.abort();
    this.#closeLoopback();
    const drained = new AbortController();
    const forcedClose = this.#clock
      .sleep(this.#settings.gracefulShutdownTimeoutMs, drained.signal)
      .then(() => this.#server.closeAllConnections())
      .catch(() => undefined);
    await this.#app.close();
    drained.abort();
    await forcedClose;
  }
}

/** The ID is random, because a counter would show clients how many requests other tenants send. */
function nextRequestId(): string {
  return Math.floor(systemRandom.next() * 2 ** 48).toString(36);
}

function closeAfterResponse(request: IncomingMessage | Http2ServerRequest, response: ServerResponse): void {
  if ("stream" in request) request.stream.session?.close();
  else response.setHeader("connection", "close");
}

/**
 * Creates the Fastify app, and the server that feeds it.
 *
 * @param enter - is called first for each request. It returns false if it has ended the request.
 */
function createApp(
  settings: ListenerSettings,
  deps: ServerDeps,
  enter: (request: FastifyRequest, reply: FastifyReply) => boolean,
): FastifyInstance {
  const connections = deps.connections ?? limitConnections(deps);
  const sendError = plainErrorHandler(deps.logger);
  const onRequest = (request: FastifyRequest, reply: FastifyReply, proceed: () => void): void => {
    if (enter(request, reply)) return proceed();
    discardUnreadBody(request.raw);
    reply.hijack();
  };
  const app = fastify({
    logger: false,
    // No route has a JSON schema. Fastify would otherwise load compilers for them.
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    bodyLimit: settings.readMaxBytes,
    genReqId: nextRequestId,
    rewriteUrl: ({ url = "/" }) => requestPath(url),
    // Fastify runs no hooks for a URL that it cannot decode.
    frameworkErrors(error, request, reply) {
      discardUnreadBody(request.raw);
      try {
        onRequest(request, reply, () => void sendError(error, request, reply));
      } catch (rejection) {
        sendError(rejection, request, reply);
      }
    },
    serverFactory: (handler) =>
      new DualProtocolServer(settings.limits, connections, handler, settings.tls).on(
        "handshakeError",
        ({ code }: NodeJS.ErrnoException) => deps.logger.debug("TLS handshake failed", { code }),
      ),
  });
  if (deps.callers) countRequests(app, deps);
  app.addHook("onRequest", onRequest);
  app.addHook("onSend", (request, _reply, _payload, done) => {
    discardUnreadBody(request.raw);
    done();
  });
  app.setErrorHandler(sendError);
  // Remove Fastify's default body parsers, which would parse JSON even for unknown paths. Routes
  // that need a body register their own parser.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", (_request, _body, ignored) => ignored(null));
  return app;
}

function addRoutes(
  app: FastifyInstance,
  settings: ListenerSettings,
  {
    rpc,
    declared,
    ...deps
  }: ServerDeps & {
    readonly rpc: RpcRoutesOptions;
    readonly declared: DeclaredRoute[];
  },
): void {
  app.addHook("onRequest", (request, _, done) => {
    dropOverlongTimeouts(request.raw.headers);
    addDefaultContentType(request.raw);
    if (request.method === "GET") discardUnreadBody(request.raw);
    done();
  });
  handleUnrouted(app);
  void app.register(
    async (scope) => {
      await scope.register(rpcRoutes(rpc));
      await scope.register(async (plain) => {
        if (deps.callers) enforceRouteRoles(plain, deps.auth, declared);
        traceRequests(plain);
        countPlainResponses(plain);
        compressPlainResponses(plain);
        const { routes, access } = deps.operator ?? NO_OPERATOR;
        if (!deps.auth) restrictDeletionRoutes(plain, access);
        for (const addTo of deps.routes) await addTo(plain);
        await plain.register(async (operator) => {
          if (!deps.auth) restrictOperatorRoutes(operator, access);
          for (const addTo of routes) await addTo(operator);
        });
      });
    },
    { prefix: settings.pathPrefix },
  );
}

function noSchemas(): never {
  throw new Error("routes cannot have a JSON schema, because the bundle has no compiler for one");
}
