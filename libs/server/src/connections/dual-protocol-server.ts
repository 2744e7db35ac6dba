import { type IncomingMessage, Server as Http1Server, type ServerResponse } from "node:http";
import {
  constants,
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

import { type Clock, deadline, noteAccepted, systemClock } from "@hearth/runtime";

import { Http1Connections } from "./http1-connections.ts";
import { sniffProtocol } from "./http2-preface.ts";
import type { OpenConnection, OpenConnections } from "./open-connections.ts";
import { TlsAcceptor, type TlsSource } from "./tls-acceptor.ts";

export interface ConnectionLimits {
  /**
   * How long a client may take to send the headers of a request. The same limit applies to the
   * TLS handshake and to the first bytes on a new connection.
   */
  readonly headersTimeoutMs: number;
  /** Time limit for receiving a whole request, including its body. */
  readonly requestTimeoutMs: number;
  /**
   * How long a connection may stay idle before it is closed. If the server is behind a load
   * balancer, this must be longer than the load balancer's idle timeout.
   */
  readonly idleTimeoutMs: number;
  /**
   * How long a request or response may go without transferring any data before we close the
   * connection. The time in which we work on the response does not count.
   */
  readonly stallTimeoutMs: number;
  /** The maximum number of concurrent streams per HTTP/2 connection. */
  readonly maxConcurrentStreams: number;
}

const MAX_HEADER_BYTES = 16 << 10;
/**
 * The maximum number of listeners per event on a response. By default, Node warns about a leak
 * above 10 listeners. We need more, because request limits, metrics, tracing and Fastify all listen
 * for the response's `close` event.
 */
const MAX_RESPONSE_LISTENERS = 20;
/**
 * The sizes of the HTTP/2 flow-control windows. They are large so that a push of several megabytes
 * does not have to wait for an acknowledgment after every 64 KiB.
 */
const STREAM_WINDOW_BYTES = 4 << 20;
const SESSION_WINDOW_BYTES = 16 << 20;

export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void;

/**
 * Serves HTTP/1.1 and HTTP/2 on the same port, with or without TLS, detecting the protocol from the
 * first bytes of each connection. The class extends Node's HTTP/1.1 server, which takes care of
 * listening and timeouts. A failed TLS handshake triggers a `handshakeError` event.
 *
 * `Upgrade: h2c` is not supported, since RFC 9113 removed it.
 */
export class DualProtocolServer extends Http1Server {
  readonly #limits: ConnectionLimits;
  readonly #acceptHttp1: readonly ((socket: Socket) => void)[];
  readonly #tls: TlsAcceptor | undefined;
  /** Connections whose handshake is unfinished, or whose protocol is not known yet. */
  readonly #undecided = new Set<Socket>();
  readonly #http1 = new Http1Connections();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #connections = new Set<OpenConnection>();
  readonly #open: OpenConnections;
  readonly #http1Connections = new WeakMap<Socket, OpenConnection>();
  readonly #handler: RequestHandler;

  /** @param handler - gets the requests of both protocols, those of HTTP/1.1 one at a time. */
  constructor(limits: ConnectionLimits, open: OpenConnections, handler: RequestHandler, tls?: TlsSource) {
    super({ noDelay: true, keepAlive: true, maxHeaderSize: MAX_HEADER_BYTES });
    this.#limits = limits;
    this.#open = open;
    this.#handler = handler;
    this.headersTimeout = limits.headersTimeoutMs;
    this.requestTimeout = limits.requestTimeoutMs;
    this.keepAliveTimeout = limits.idleTimeoutMs;
    this.timeout = limits.stallTimeoutMs;
    this.#tls =
      tls && new TlsAcceptor(tls, limits.headersTimeoutMs, (error) => this.emit("handshakeError", error));
    this.#acceptHttp1 = this.listeners("connection") as ((socket: Socket) => void)[];
    this.removeAllListeners("connection");
    this.on("connection", (socket: Socket) => this.#onConnection(socket));
    this.on("request", (request, response) => this.#onHttp1Request(request, response));
  }

  /**
   * Node has a single request timeout for all HTTP/1.1 requests. When the timeout expires, Node
   * emits `clientError`, and that event's listeners close the connection. We suppress the event for
   * a request that has its own time limit.
   */
  override emit(event: string, ...args: unknown[]): boolean {
    if (event === "clientError") {
      const [error, socket] = args as [NodeJS.ErrnoException, Socket];
      if (error.code === "ERR_HTTP_REQUEST_TIMEOUT" && withOwnTimeout.has(socket)) return true;
    }
    return super.emit(event, ...args);
  }

  /**
   * Closes idle connections and sends GOAWAY to HTTP/2 clients. Requests that are in progress are
   * allowed to finish. Node calls this when the server stops listening.
   */
  override closeIdleConnections(): void {
    for (const socket of this.#undecided) socket.destroy();
    this.#http1.close();
    for (const session of this.#sessions) session.close();
  }

  /** Closes all connections, aborting pending requests. */
  override closeAllConnections(): void {
    for (const { close } of this.#connections) close();
  }

  #onConnection(socket: Socket): void {
    noteAccepted();
    // We destroy the socket itself, because an HTTP/2 session would wait for its client to read.
    let outermost = socket;
    const connection = this.#open.add(() => outermost.destroy());
    this.#connections.add(connection);
    socket.once("close", () => {
      this.#open.delete(connection);
      this.#connections.delete(connection);
      this.#undecided.delete(socket);
    });
    if (socket.destroyed) return;
    if (this.#tls === undefined) return this.#sniff(socket, connection);
    this.#undecided.add(socket);
    this.#tls.accept(socket, (secure) => {
      outermost = secure;
      this.#undecided.delete(socket);
      this.#sniff(secure, connection);
    });
  }

  #sniff(socket: Socket, connection: OpenConnection): void {
    this.#undecided.add(socket);
    sniffProtocol(socket, this.#limits.headersTimeoutMs, (protocol) => {
      this.#undecided.delete(socket);
      if (protocol === undefined) return;
      // Over TLS, HTTP/2 must have been negotiated in the handshake (RFC 9113, section 3.2).
      const isHttp2 =
        protocol === "http2" && (!(socket instanceof TLSSocket) || socket.alpnProtocol === "h2");
      if (isHttp2) this.#onHttp2(socket, connection);
      else this.#onHttp1(socket, connection);
    });
  }

  #onHttp1(socket: Socket, connection: OpenConnection): void {
    this.#http1Connections.set(socket, connection);
    this.#http1.add(socket);
    for (const accept of this.#acceptHttp1) accept.call(this, socket);
  }

  #onHttp1Request(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    this.#http1.begin(socket, response, () => {
      const waitsForServer = (): boolean => request.complete && !response.headersSent;
      // By itself, Node would also close a connection that is silent because a query takes minutes.
      response.on("timeout", () => waitsForServer() || socket.destroy());
      response.once("close", this.#open.begin(this.#http1Connections.get(socket)!, waitsForServer));
      this.#handler(request, response.setMaxListeners(MAX_RESPONSE_LISTENERS));
    });
  }

  #onHttp2(socket: Socket, connection: OpenConnection): void {
    // Node's HTTP/1.1 server accepted the socket, and lets it stay half open. A session would then
    // not notice that its client has left, and its calls would run on.
    socket.allowHalfOpen = false;
    const session = performServerHandshake(socket, {
      settings: {
        initialWindowSize: STREAM_WINDOW_BYTES,
        maxConcurrentStreams: this.#limits.maxConcurrentStreams,
        maxHeaderListSize: MAX_HEADER_BYTES,
      },
    });
    this.#sessions.add(session);
    session.setLocalWindowSize(SESSION_WINDOW_BYTES);
    session.setTimeout(this.#limits.idleTimeoutMs, () => session.close());
    session.once("close", () => this.#sessions.delete(session));
    // An error is the client's, and has already ended the session.
    session.on("error", () => undefined);
    session.on("stream", (stream, headers, _flags, rawHeaders?: string[]) => {
      stream.on("error", () => undefined);
      // A reset may arrive together with its request. Node throws at any response to such a stream.
      if (stream.closed || stream.destroyed || socket.destroyed) stream.destroy();
      else this.#onStream(connection, stream, headers, rawHeaders ?? []);
    });
  }

  /** Node's compatibility layer gives a stream the same interface as an HTTP/1.1 request. */
  #onStream(
    connection: OpenConnection,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    rawHeaders: string[],
  ): void {
    this.#limitTime(stream);
    const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
    const response = new Http2ServerResponse(stream);
    if (headers.expect === "100-continue") response.writeContinue();
    // Without a body, an HTTP/2 request counts as complete only once it has been read.
    const waitsForServer = (): boolean =>
      (request.complete || stream.endAfterHeaders) && !response.headersSent;
    stream.once("close", this.#open.begin(connection, waitsForServer));
    response.setMaxListeners(MAX_RESPONSE_LISTENERS);
    this.#handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
  }

  /**
   * Sets up the timeouts for an HTTP/2 stream. If the client takes too long to send the request or
   * read the response, we close only this stream and keep the connection. Once the response has
   * been sent, we read and discard any further request data, because unread data would keep the
   * stream open.
   */
  #limitTime(stream: ServerHttp2Stream): void {
    const onDeadline = (): void => {
      if (!withOwnTimeout.has(stream)) cancel(stream);
    };
    stream.setTimeout(this.#limits.stallTimeoutMs);
    stream.on("timeout", () => {
      if (stream.writableLength > 0) stream.close(constants.NGHTTP2_CANCEL);
    });
    if (!stream.endAfterHeaders) {
      // Put a deadline on receiving the whole request. An inactivity timeout is not enough, because
      // a client could evade it by sending an occasional byte.
      const limit = deadline(this.#limits.requestTimeoutMs, systemClock);
      limit.signal.addEventListener("abort", onDeadline);
      for (const event of ["end", "close"]) stream.once(event, () => limit[Symbol.dispose]());
    }
    // Discard the rest of the request once the response has been sent. Node's HTTP/2 compatibility
    // layer has a `data` listener that would pause the stream again, so we remove that listener
    // first.
    stream.once("finish", () => stream.removeAllListeners("data").resume());
  }
}

/** The HTTP/1.1 sockets and HTTP/2 streams whose current request has a time limit of its own. */
const withOwnTimeout = new WeakSet<object>();

/**
 * Gives the client `limitMs` to send the body of this request, instead of the listener's
 * `requestTimeoutMs`. Call this before reading the body.
 */
export function replaceReadTimeout(
  request: IncomingMessage | Http2ServerRequest,
  limitMs: number,
  clock: Clock,
): void {
  const channel = "stream" in request ? request.stream : request.socket;
  if (channel.destroyed) return;
  const limit = deadline(limitMs, clock);
  const end = (): void => {
    limit[Symbol.dispose]();
    withOwnTimeout.delete(channel);
    channel.off("close", end);
  };
  limit.signal.addEventListener("abort", () => {
    if ("stream" in request) cancel(request.stream);
    else channel.destroy();
  });
  withOwnTimeout.add(channel);
  request.once("end", end);
  channel.once("close", end);
}

function cancel(stream: ServerHttp2Stream): void {
  stream.close(constants.NGHTTP2_CANCEL);
  stream.destroy();
}
