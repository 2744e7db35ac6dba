import { type IncomingMessage, Server as Http1Server, type ServerResponse } from "node:http";
import {
  constants,
  createServer as createHttp2Server,
  type Http2ServerRequest,
  type Http2Server,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

import { deadline, systemClock } from "@hearth/runtime";

import { Http1Connections } from "./http1-connections.ts";
import { sniffProtocol } from "./http2-preface.ts";
import { OpenConnections } from "./open-connections.ts";
import { answerOneByOne, PipelinedResponse } from "./pipelined-requests.ts";
import { hasOwnReadTimeout } from "./read-timeout.ts";
import { TlsAcceptor, type TlsSource } from "./tls-acceptor.ts";
import { UnreadBodies } from "./unread-bodies.ts";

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
   * connection.
   */
  readonly stallTimeoutMs: number;
  /** The maximum number of concurrent streams per HTTP/2 connection. */
  readonly maxConcurrentStreams: number;
  /**
   * The maximum number of open connections. When the limit is reached, the server makes room for a
   * new connection by closing one that is idle or waiting for data from its client.
   */
  readonly maxConnections: number;
  /** The maximum memory for request data of all HTTP/2 streams that has not been read yet. */
  readonly maxUnreadBytes: number;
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

/**
 * Serves HTTP/1.1 and HTTP/2 on the same port, with or without TLS, detecting the protocol from the
 * first bytes of each connection. The class extends Node's HTTP/1.1 server, which takes care of
 * listening and timeouts. It hands HTTP/2 connections to an inner HTTP/2 server, and re-emits that
 * server's requests as its own. A failed TLS handshake triggers a `handshakeError` event.
 *
 * At the connection limit, each new connection triggers a `connectionLimit` event. The event's
 * argument is true if an existing connection was closed to make room.
 *
 * `Upgrade: h2c` is not supported, since RFC 9113 removed it.
 */
export class DualProtocolServer extends Http1Server {
  readonly #http2: Http2Server;
  readonly #limits: ConnectionLimits;
  readonly #acceptHttp1: readonly ((socket: Socket) => void)[];
  readonly #tls: TlsAcceptor | undefined;
  /** Connections whose handshake is unfinished, or whose protocol is not known yet. */
  readonly #undecided = new Set<Socket>();
  readonly #http1 = new Http1Connections();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #http2Sockets = new Set<Socket>();
  readonly #open = new OpenConnections();
  readonly #unread: UnreadBodies;

  constructor(limits: ConnectionLimits, tls?: TlsSource) {
    super({
      noDelay: true,
      keepAlive: true,
      maxHeaderSize: MAX_HEADER_BYTES,
      ServerResponse: PipelinedResponse,
    });
    this.#limits = limits;
    this.#unread = new UnreadBodies(limits.maxUnreadBytes);
    this.headersTimeout = limits.headersTimeoutMs;
    this.requestTimeout = limits.requestTimeoutMs;
    this.keepAliveTimeout = limits.idleTimeoutMs;
    this.timeout = limits.stallTimeoutMs;
    this.#http2 = this.#createHttp2();
    this.#tls =
      tls && new TlsAcceptor(tls, limits.headersTimeoutMs, (error) => this.emit("handshakeError", error));
    this.#acceptHttp1 = this.listeners("connection") as ((socket: Socket) => void)[];
    this.removeAllListeners("connection");
    this.on("connection", (socket: Socket) => this.#onConnection(socket));
    this.on("request", (request, response) => this.#onRequest(request, response));
  }

  /**
   * Node has a single request timeout for all HTTP/1.1 requests. When the timeout expires, Node
   * emits `clientError`, and that event's listeners close the connection. We suppress the event for
   * a request that has its own time limit.
   */
  override emit(event: string, ...args: unknown[]): boolean {
    if (event === "clientError") {
      const [error, socket] = args as [NodeJS.ErrnoException, Socket];
      if (error.code === "ERR_HTTP_REQUEST_TIMEOUT" && hasOwnReadTimeout(socket)) return true;
    }
    return super.emit(event, ...args);
  }

  /**
   * Stops listening, closes idle connections and sends GOAWAY to HTTP/2 clients. Requests that are
   * in progress are allowed to finish.
   */
  override close(callback?: (error?: Error) => void): this {
    super.close(callback);
    this.closeIdleConnections();
    return this;
  }

  override closeIdleConnections(): void {
    this.#cutUndecided();
    this.#http1.close();
    for (const session of this.#sessions) session.close();
  }

  /** Closes all connections, aborting pending requests. */
  override closeAllConnections(): void {
    this.#http1.destroy();
    this.#cutUndecided();
    for (const session of this.#sessions) session.destroy();
    // After a graceful close, Node waits for the client to close its side, which may never happen.
    for (const socket of this.#http2Sockets) socket.destroy();
  }

  #cutUndecided(): void {
    for (const socket of this.#undecided) socket.destroy();
  }

  #onConnection(socket: Socket): void {
    if (!this.#hasRoom()) {
      socket.destroy();
      return;
    }
    if (this.#tls) this.#handshake(socket, this.#tls);
    else this.#sniff(socket);
  }

  /** Once the handshake has succeeded, the decrypted socket is tracked instead of `socket`. */
  #handshake(socket: Socket, tls: TlsAcceptor): void {
    this.#open.add(socket, socket.remoteAddress);
    this.#undecided.add(socket);
    socket.once("close", () => this.#undecided.delete(socket));
    tls.accept(socket, (secure) => {
      this.#open.remove(socket);
      this.#undecided.delete(socket);
      this.#sniff(secure);
    });
  }

  #sniff(socket: Socket): void {
    this.#open.add(socket, socket.remoteAddress);
    this.#undecided.add(socket);
    sniffProtocol(socket, this.#limits.headersTimeoutMs, (protocol) => {
      this.#undecided.delete(socket);
      // Over TLS, HTTP/2 must have been negotiated in the handshake (RFC 9113, section 3.2).
      const allowsHttp2 = !(socket instanceof TLSSocket) || socket.alpnProtocol === "h2";
      if (protocol === "http2" && allowsHttp2) this.#onHttp2(socket);
      else if (protocol !== undefined) this.#onHttp1(socket);
    });
  }

  #hasRoom(): boolean {
    if (this.#open.count < this.#limits.maxConnections) return true;
    const hasRoom = this.#open.makeRoom();
    this.emit("connectionLimit", hasRoom);
    return hasRoom;
  }

  #onRequest(request: IncomingMessage | Http2ServerRequest, response: ServerResponse): void {
    response.setMaxListeners(MAX_RESPONSE_LISTENERS);
    if ("stream" in request) {
      const { session, endAfterHeaders } = request.stream;
      // Treat a request without a body as fully received. Node would leave `complete` false until
      // the request is read, even though no more data will arrive.
      if (session) this.#open.begin(session, endAfterHeaders ? { complete: true } : request, response);
      return;
    }
    this.#open.begin(request.socket, request, response);
    this.#http1.begin(request.socket, response);
  }

  #onHttp1(socket: Socket): void {
    this.#http1.add(socket);
    for (const accept of this.#acceptHttp1) accept.call(this, socket);
    answerOneByOne(socket);
  }

  /**
   * Passes the socket to the HTTP/2 server. From then on, the session is tracked instead of the
   * socket, since HTTP/2 requests refer to their session.
   */
  #onHttp2(socket: Socket): void {
    this.#open.remove(socket);
    this.#http2Sockets.add(socket.once("close", () => this.#http2Sockets.delete(socket)));
    this.#http2.emit("connection", socket);
  }

  #createHttp2(): Http2Server {
    const server = createHttp2Server({
      settings: {
        initialWindowSize: STREAM_WINDOW_BYTES,
        maxConcurrentStreams: this.#limits.maxConcurrentStreams,
        maxHeaderListSize: MAX_HEADER_BYTES,
      },
    });
    return (
      server
        .on("session", (session) => this.#onSession(session))
        .on("stream", (stream) => this.#onStream(stream))
        .on("sessionError", (error) => this.emit("sessionError", error))
        // We can re-emit HTTP/2 requests as they are, because Node's compatibility layer gives them
        // the same interface as HTTP/1.1 requests.
        .on("request", (request, response) => this.emit("request", request, response))
    );
  }

  #onSession(session: ServerHttp2Session): void {
    this.#sessions.add(session);
    this.#open.add(session, session.socket.remoteAddress);
    session.setLocalWindowSize(SESSION_WINDOW_BYTES);
    session.setTimeout(this.#limits.idleTimeoutMs, () => session.close());
    session.once("close", () => this.#sessions.delete(session));
  }

  /**
   * Sets up the timeouts for an HTTP/2 stream. If the client takes too long to send the request or
   * read the response, we close only this stream and keep the connection. Once the response has
   * been sent, we read and discard any further request data, because unread data would keep the
   * stream open.
   */
  #onStream(stream: ServerHttp2Stream): void {
    const cut = (): void => {
      if (hasOwnReadTimeout(stream)) return;
      stream.close(constants.NGHTTP2_CANCEL);
      stream.destroy();
    };
    stream.setTimeout(this.#limits.stallTimeoutMs);
    stream.on("timeout", () => {
      if (stream.writableLength > 0) stream.close(constants.NGHTTP2_CANCEL);
    });
    if (!stream.endAfterHeaders) {
      this.#unread.follow(stream);
      // Put a deadline on receiving the whole request. An inactivity timeout is not enough, because
      // a client could evade it by sending an occasional byte.
      const limit = deadline(this.#limits.requestTimeoutMs, systemClock);
      limit.signal.addEventListener("abort", cut);
      for (const event of ["end", "close"]) stream.once(event, () => limit[Symbol.dispose]());
    }
    // Discard the rest of the request once the response has been sent. Node's HTTP/2 compatibility
    // layer has a `data` listener that would pause the stream again, so we remove that listener
    // first.
    stream.once("finish", () => stream.removeAllListeners("data").resume());
  }
}
