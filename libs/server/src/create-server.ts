import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import { createServer as createTlsServer, type Server as TlsServer, type TlsOptions } from "node:tls";

import { invariant } from "@hearth/errors";
import {
  acceptAnyUtf8,
  receivedMessageInterceptor,
  type RequestMetrics,
  serverInterceptors,
  type ServiceRegistration,
  type TenantResolver,
} from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { fastify, type FastifyInstance } from "fastify";

import { browserGuard } from "./browser-guard.ts";
import { limitByOpenFiles, reportConnectionLimit } from "./connection-limit.ts";
import { type ConnectionLimits, DualProtocolServer } from "./dual-protocol-server.ts";
import { directRoute } from "./direct-route.ts";
import { Drain } from "./drain.ts";
import { dropOverlongTimeouts } from "./overlong-timeouts.ts";
import { type HealthStatus, healthService } from "./health.ts";
import { countRequests, type RequestCounting } from "./http-metrics.ts";
import { alsoListenOnLoopback, listenOn } from "./listen-addresses.ts";
import { DEFAULT_MAX_FIELDS } from "./message-bounds.ts";
import { answerUnrouted } from "./not-found.ts";
import { plainErrorHandler } from "./plain-errors.ts";
import { keepFirstTenantHeader } from "./repeated-headers.ts";
import { compressPlainAnswers } from "./response-gzip.ts";
import { requestPath } from "./request-path.ts";
import { RequestMemory } from "./request-memory.ts";
import { RequestTurns } from "./request-turns.ts";
import { rpcRoutes, type RpcRoutesOptions } from "./rpc-routes.ts";
import { tenantInterceptor } from "./tenant-interceptor.ts";
import { traceRequests } from "./trace-requests.ts";
import { typeUntypedBody } from "./untyped-bodies.ts";

export interface ListenerSettings {
  /** Empty to listen on all IPv6 and IPv4 addresses. */
  readonly host: string;
  /** 0 selects a free port; see {@link HearthServer.port}. */
  readonly port: number;
  /** Prefix of all routes, such as `/profiles`; may be empty. */
  readonly pathPrefix: string;
  readonly limits: ConnectionLimits;
  /**
   * Host names under which browsers may change data, besides `localhost` and IP addresses. Default:
   * none.
   */
  readonly trustedHosts?: readonly string[];
  /**
   * Size limit of request bodies on plain routes, and of RPC messages for services without their
   * own limit.
   */
  readonly readMaxBytes: number;
  /**
   * Limit for the bodies of all requests in memory, on a listener for clients. 0 or absent: no
   * limit.
   */
  readonly maxRequestMemoryBytes?: number;
  /** Limit of fields in a client's message, including nested messages. Default: 50,000. */
  readonly maxMessageFields?: number;
  /** Time limit of a unary call. */
  readonly maxCallMs: number;
  /** Time that closing waits for pending requests before it aborts them. */
  readonly gracefulShutdownTimeoutMs: number;
  /** Options of Node's `tls.createServer`. If absent, connections are not encrypted. */
  readonly tls?: TlsOptions;
}

const TLS_HANDSHAKE_TIMEOUT_MS = 10_000;

/** Registers plain routes, below the path prefix. */
export type Routes = (app: FastifyInstance) => void | Promise<void>;

export interface ServerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: RequestMetrics;
  readonly health: HealthStatus;
  readonly services: readonly ServiceRegistration[];
  readonly routes: readonly Routes[];
  /**
   * Set on a listener for clients: tenants come from request headers, and requests are counted as
   * HTTP requests. Absent on an internal listener: messages contain their tenants, calls are
   * counted as RPCs, and nothing is compressed.
   */
  readonly resolveTenants?: TenantResolver;
}

export const defaultLimits: ConnectionLimits = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 60_000,
  idleTimeoutMs: 120_000,
  stallTimeoutMs: 180_000,
  maxConcurrentStreams: 250,
  maxConnections: 10_000,
};

/** Creates a server for one port and all protocols. It opens nothing before `listen()`. */
export function createServer(settings: ListenerSettings, deps: ServerDeps): HearthServer {
  return new HearthServer(settings, deps);
}

/** Serves RPCs and plain routes. */
export class HearthServer implements AsyncDisposable {
  readonly #settings: ListenerSettings;
  readonly #clock: Clock;
  readonly #server: DualProtocolServer;
  readonly #app: FastifyInstance;
  readonly #drain: Drain;
  readonly #closing = new AbortController();
  /** With TLS, this server listens instead, and passes decrypted connections to `#server`. */
  readonly #tls: TlsServer | undefined;
  #closeLoopback: () => void = () => undefined;
  #closed: Promise<void> | undefined;

  constructor(settings: ListenerSettings, deps: ServerDeps) {
    this.#settings = settings;
    this.#clock = deps.clock;
    this.#drain = new Drain(deps.clock);
    acceptAnyUtf8();
    const maxConnections = limitByOpenFiles(settings.limits.maxConnections);
    this.#server = new DualProtocolServer({ ...settings.limits, maxConnections });
    reportConnectionLimit(this.#server, maxConnections, deps);
    const rpc = rpcOptions(settings, deps, this.#closing.signal);
    const counting = deps.resolveTenants && { metrics: deps.metrics, clock: deps.clock };
    let requestCount = 0;
    const nextRequestId = (): string => String(++requestCount);
    const direct = directRoute({ ...settings, ...rpc, counting, nextRequestId });
    const guard = browserGuard({ trustedHosts: [], ...settings, ...rpc });
    const memory = deps.resolveTenants && new RequestMemory(settings.maxRequestMemoryBytes ?? 0);
    this.#app = createApp(this.#server, settings, nextRequestId, (request, response) => {
      this.#drain.noteRequest(request.url ?? "");
      if (this.#drain.hasBegun) closeAfterResponse(request, response);
      memory?.follow(request, response);
      // While the server is closing, new requests must go through Fastify, which refuses them.
      return guard(request, response) || (!this.#closing.signal.aborted && direct(request, response));
    });
    addRoutes(this.#app, settings, { ...deps, rpc, counting });
    this.#tls = settings.tls && tlsInFrontOf(this.#server, settings.tls);
  }

  /** @throws if the port is in use. */
  async listen(): Promise<void> {
    const { host, port } = this.#settings;
    await this.#app.ready();
    await listenOn(host, async (address) => {
      if (this.#tls) await once(this.#tls.listen(port, address), "listening");
      else await this.#app.listen({ host: address, port });
    });
    if (host === "localhost")
      this.#closeLoopback = await alsoListenOnLoopback(this.#tls ?? this.#server, this.port);
  }

  get port(): number {
    const address = (this.#tls ?? this.#server).address();
    invariant(address !== null && typeof address === "object", "the server is listening");
    return address.port;
  }

  /** Lets the process exit while the server is listening. */
  unref(): void {
    (this.#tls ?? this.#server).unref();
  }

  /**
   * Keeps serving until requests stop arriving, at most for `limitMs`. Clients are asked to
   * reconnect, since a load balancer for TCP can only send new connections elsewhere.
   */
  drain(limitMs: number): Promise<void> {
    return this.#drain.untilQuiet(limitMs);
  }

  /**
   * Stops listening, ends health watches, closes idle connections and waits for pending requests.
   * It aborts those that take longer than `gracefulShutdownTimeoutMs`. May be called more than
   * once.
   */
  [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#closing.abort();
    this.#closeLoopback();
    // Fastify waits only for the connections of a server that listens itself.
    const tlsClosed = this.#tls?.listening ? once(this.#tls.close(), "close") : undefined;
    if (this.#tls) this.#server.closeIdleConnections();
    const drained = new AbortController();
    const cut = this.#clock
      .sleep(this.#settings.gracefulShutdownTimeoutMs, drained.signal)
      .then(() => this.#server.closeAllConnections())
      .catch(() => undefined);
    await this.#app.close();
    await Promise.race([tlsClosed, cut]);
    drained.abort();
    await cut;
  }
}

function closeAfterResponse(request: IncomingMessage | Http2ServerRequest, response: ServerResponse): void {
  if ("stream" in request) request.stream.session?.close();
  else response.setHeader("connection", "close");
}

function tlsInFrontOf(server: DualProtocolServer, options: TlsOptions): TlsServer {
  return createTlsServer({ ...options, handshakeTimeout: TLS_HANDSHAKE_TIMEOUT_MS }, (socket) => {
    server.emit("connection", socket);
  });
}

/**
 * @param handleDirectly - handles requests that need not go through Fastify. Returns true if it has
 * taken the request.
 */
function createApp(
  server: DualProtocolServer,
  settings: ListenerSettings,
  nextRequestId: () => string,
  handleDirectly: (request: IncomingMessage, response: ServerResponse) => boolean,
): FastifyInstance {
  const turns = new RequestTurns();
  const app = fastify({
    logger: false,
    bodyLimit: settings.readMaxBytes,
    genReqId: nextRequestId,
    serverFactory: (handler) =>
      server.on("request", (request, response) =>
        turns.add(request, response, () => {
          request.url = requestPath(request.url ?? "/");
          if (!handleDirectly(request, response)) handler(request, response);
        }),
      ),
  });
  // By default, Fastify would parse JSON even for unknown paths. Routes that need a body register
  // their own parser.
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
    ...deps
  }: ServerDeps & {
    readonly rpc: RpcRoutesOptions;
    readonly counting: RequestCounting | undefined;
  },
): void {
  app.addHook("onRequest", (request, _, done) => {
    keepFirstTenantHeader(request.raw);
    dropOverlongTimeouts(request.raw.headers);
    typeUntypedBody(request.raw);
    done();
  });
  if (counting) countRequests(app, counting);
  answerUnrouted(app);
  app.setErrorHandler(plainErrorHandler(deps.logger));
  void app.register(
    async (scope) => {
      await scope.register(rpcRoutes(rpc));
      await scope.register(async (plain) => {
        traceRequests(plain);
        compressPlainAnswers(plain);
        for (const addTo of deps.routes) await addTo(plain);
      });
    },
    { prefix: settings.pathPrefix },
  );
}

function rpcOptions(settings: ListenerSettings, deps: ServerDeps, closing: AbortSignal): RpcRoutesOptions {
  const { logger, clock, resolveTenants } = deps;
  const isInternal = resolveTenants === undefined;
  return {
    services: [...deps.services, healthService(deps.health, closing)],
    interceptors: [
      receivedMessageInterceptor(),
      ...serverInterceptors({
        logger,
        clock,
        maxDurationMs: settings.maxCallMs,
        ...(isInternal ? { metrics: deps.metrics } : {}),
      }),
      ...(isInternal ? [tenantInterceptor()] : []),
    ],
    resolveTenants,
    readMaxBytes: settings.readMaxBytes,
    maxMessageFields: settings.maxMessageFields ?? DEFAULT_MAX_FIELDS,
    compress: !isInternal,
  };
}
