import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest } from "node:http2";

import type { Auth, InternalToken } from "@hearth/auth";
import { invariant } from "@hearth/errors";
import { acceptAnyUtf8, type RequestMetrics, type ServiceRegistration } from "@hearth/rpc";
import { type Clock, systemRandom } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { type Caller, type CallerSettings, fairnessKeyOf } from "@hearth/tenancy";
import { fastify, type FastifyInstance } from "fastify";

import { countPlainResponses, reportEvictedResponses, ResponseMemory } from "./limits/bounded-responses.ts";
import { crossOriginProtection } from "./access/cross-origin-protection.ts";
import {
  admitByRole,
  auditInterceptor,
  callRoles,
  declaredCalls,
  type DeclaredRoute,
  enforceRouteRoles,
} from "./access/roles.ts";
import { fairnessKeyOfClient, fairnessKeyOfPeer, identifyCaller } from "./access/callers.ts";
import { internalTokenCheck } from "./access/internal-calls.ts";
import { limitConnections, type OpenConnections } from "./connections/open-connections.ts";
import { type ConnectionLimits, DualProtocolServer } from "./connections/dual-protocol-server.ts";
import { directRoute } from "./routing/direct-route.ts";
import type { TlsSource } from "./connections/tls-acceptor.ts";
import { Drain } from "./connections/drain.ts";
import { addDefaultContentType, dropOverlongTimeouts, requestPath } from "./routing/normalize-request.ts";
import { type HealthStatus, healthService } from "./operations/health.ts";
import { countRequests, type RequestCounting, traceRequests } from "./observation/instrumentation.ts";
import { alsoListenOnLoopback, listenOn } from "./connections/listen.ts";
import { handleUnrouted, plainErrorHandler } from "./routing/plain-errors.ts";
import { observe, type RequestObserver } from "./observation/observed-requests.ts";
import { admitCalls, restrictOperatorRoutes, type OperatorAccess } from "./access/operator-access.ts";
import { compressPlainResponses } from "./routing/response-gzip.ts";
import { RequestMemory } from "./limits/request-memory.ts";
import { admission } from "./limits/admission.ts";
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
   * Additional host names that a browser may use for state-changing requests. By default, only
   * `localhost` and IP addresses are allowed.
   */
  readonly trustedHosts?: readonly string[];
  /**
   * The maximum total size of the request bodies held in memory at any one time. It applies only to
   * client-facing listeners. If it is 0 or omitted, there is no limit.
   */
  readonly maxRequestMemoryBytes?: number;
  /** Like `maxRequestMemoryBytes`, for the responses that clients have not read yet. */
  readonly maxResponseMemoryBytes?: number;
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
   * The connection limit that all ports of a process share. By default, this port gets its own,
   * from `settings.limits`.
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
  maxConnections: 10_000,
  maxConnectionBytes: 2 ** 30,
  maxUnreadBytes: 128 * 2 ** 20,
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
  readonly #server: DualProtocolServer;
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
    const connections = deps.connections ?? limitConnections(settings.limits, deps);
    this.#server = new DualProtocolServer(settings.limits, settings.tls, connections);
    this.#server.on("handshakeError", ({ code }: NodeJS.ErrnoException) =>
      deps.logger.debug("TLS handshake failed", { code }),
    );
    const { services: operatorServices, access } = deps.operator ?? NO_OPERATOR;
    const services = [
      ...deps.services,
      ...operatorServices,
      healthService(deps.health, this.#closing.signal),
    ];
    const roles = callRoles(deps.callers ? services : []);
    const declared = declaredCalls(roles);
    const { auth } = deps;
    const rpc = rpcOptions(settings, {
      ...deps,
      services,
      admit: auth ? admitByRole(auth, roles) : deps.callers && admitCalls(operatorServices, access),
      audit: auth && auditInterceptor(auth, roles),
    });
    const counting = deps.callers && { metrics: deps.metrics, clock: deps.clock };
    const direct = directRoute({ ...settings, ...rpc, counting, nextRequestId });
    const rejectsCrossOrigin = crossOriginProtection({
      trustedHosts: [],
      ...settings,
      ...rpc,
      auth,
      declared,
    });
    const rejectsUnauthenticated = internalTokenCheck(deps.internalToken, settings.tls !== undefined);
    const memory = deps.callers && new RequestMemory(settings.maxRequestMemoryBytes ?? 0, deps);
    const responses =
      deps.callers && new ResponseMemory(settings.maxResponseMemoryBytes ?? 0, reportEvictedResponses(deps));
    const callers = {
      multitenancyEnabled: deps.callers?.multitenancyEnabled ?? false,
      identify: auth?.identify,
    };
    const fairnessKeyOf = (caller: Caller): string =>
      deps.callers
        ? fairnessKeyOfClient(caller)
        : fairnessKeyOfPeer(caller, deps.internalToken, settings.port);
    this.#app = createApp(
      this.#server,
      { ...settings, callers, memory, fairnessKeyOf },
      (request, response, caller) => {
        if (rejectsUnauthenticated(request, response)) return true;
        this.#drain.noteRequest(request.url ?? "");
        if (this.#drain.hasBegun) closeAfterResponse(request, response);
        // Nearly every response depends on the tenant, which shared caches know nothing about.
        // Routes with public content replace this header.
        if (deps.callers) response.setHeader("cache-control", "private, no-store");
        responses?.track(request, response, fairnessKeyOf(caller));
        if (deps.observer) observe(request, response, deps.observer, settings.pathPrefix);
        // `direct` is a fast path that bypasses Fastify. Skip it while the server is closing, so
        // that new requests reach Fastify, which rejects them.
        return (
          rejectsCrossOrigin(request, response) ||
          (!this.#closing.signal.aborted && direct(request, response))
        );
      },
    );
    addRoutes(this.#app, settings, { ...deps, rpc, counting, declared });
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
 * Creates the Fastify app that handles the requests received by `server`.
 *
 * @param handleDirectly - called for each request before Fastify sees it. If the callback returns
 *   true, the request has been handled and Fastify is bypassed.
 */
function createApp(
  server: DualProtocolServer,
  settings: ListenerSettings & {
    readonly callers: CallerSettings;
    readonly memory: RequestMemory | undefined;
    readonly fairnessKeyOf: (caller: Caller) => string;
  },
  handleDirectly: (request: IncomingMessage, response: ServerResponse, caller: Caller) => boolean,
): FastifyInstance {
  const admit = admission(settings.memory, settings.maxRequestMemoryBytes);
  const app = fastify({
    logger: false,
    bodyLimit: settings.readMaxBytes,
    genReqId: nextRequestId,
    serverFactory: (handler) =>
      server.on("request", (request, response) => {
        const caller = identifyCaller(request, settings.callers);
        if (!server.count(request, response, settings.fairnessKeyOf(caller))) return;
        request.url = requestPath(request.url ?? "/");
        admit(request, response, fairnessKeyOf(caller.tenants), () => {
          if (!handleDirectly(request, response, caller)) handler(request, response);
        });
      }),
  });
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
    counting,
    declared,
    ...deps
  }: ServerDeps & {
    readonly rpc: RpcRoutesOptions;
    readonly counting: RequestCounting | undefined;
    readonly declared: DeclaredRoute[];
  },
): void {
  app.addHook("onRequest", (request, _, done) => {
    dropOverlongTimeouts(request.raw.headers);
    addDefaultContentType(request.raw);
    done();
  });
  if (counting) countRequests(app, counting);
  handleUnrouted(app);
  app.setErrorHandler(plainErrorHandler(deps.logger));
  void app.register(
    async (scope) => {
      await scope.register(rpcRoutes(rpc));
      await scope.register(async (plain) => {
        if (deps.callers) enforceRouteRoles(plain, deps.auth, declared);
        traceRequests(plain);
        countPlainResponses(plain);
        compressPlainResponses(plain);
        for (const addTo of deps.routes) await addTo(plain);
        await plain.register(async (operator) => {
          const { routes, access } = deps.operator ?? NO_OPERATOR;
          if (!deps.auth) restrictOperatorRoutes(operator, access);
          for (const addTo of routes) await addTo(operator);
        });
      });
    },
    { prefix: settings.pathPrefix },
  );
}
