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

import { deadline, systemClock } from "@hearth/runtime";

import { Http1Connections } from "./http1-connections.ts";
import { sniffProtocol } from "./http2-preface.ts";
import { OpenConnections } from "./open-connections.ts";
import { answerOneByOne, PipelinedResponse } from "./pipelined-requests.ts";

export interface ConnectionLimits {
  /**
   * Time limit for receiving the headers of a request, and for the first bytes of a new connection.
   */
  readonly headersTimeoutMs: number;
  /** Time limit for receiving a whole request, including its body. */
  readonly requestTimeoutMs: number;
  /**
   * Time after which a connection without requests is closed. Must exceed the idle timeout of a
   * load balancer in front.
   */
  readonly idleTimeoutMs: number;
  /**
   * Time after which a connection is closed if no data is transferred during a request or response.
   */
  readonly stallTimeoutMs: number;
  /** Concurrent streams per HTTP/2 connection. */
  readonly maxConcurrentStreams: number;
  /**
   * Limit of concurrent connections. Beyond it, a new connection replaces one that is waiting for
   * its client.
   */
  readonly maxConnections: number;
}

const MAX_HEADER_BYTES = 16 << 10;
/** Limits, metrics, tracing and Fastify all wait for `close`. Node would report a leak at 11. */
const MAX_RESPONSE_LISTENERS = 20;
/**
 * Large windows, so that a push of several megabytes need not wait for an acknowledgment every 64
 * KiB.
 */
const STREAM_WINDOW_BYTES = 4 << 20;
const SESSION_WINDOW_BYTES = 16 << 20;

/**
 * Serves HTTP/1.1 and HTTP/2 without TLS on one port, distinguished by the first bytes of each
 * connection. It extends Node's HTTP/1.1 server, which provides listening and timeouts. HTTP/2
 * connections are passed to a second server that does not listen itself, and whose requests are
 * emitted here.
 *
 * When the connection limit is reached, it emits `connectionLimit` for each new connection. The
 * argument says whether an existing connection was closed to make room for it.
 *
 * `Upgrade: h2c` is not supported, since RFC 9113 removed it.
 */
export class DualProtocolServer extends Http1Server {
  readonly #http2: Http2Server;
  readonly #limits: ConnectionLimits;
  readonly #acceptHttp1: readonly ((socket: Socket) => void)[];
  /** Connections whose protocol is not known yet. */
  readonly #undecided = new Set<Socket>();
  readonly #http1 = new Http1Connections();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #open = new OpenConnections();

  constructor(limits: ConnectionLimits) {
    super({
      noDelay: true,
      keepAlive: true,
      maxHeaderSize: MAX_HEADER_BYTES,
      ServerResponse: PipelinedResponse,
    });
    this.#limits = limits;
    this.headersTimeout = limits.headersTimeoutMs;
    this.requestTimeout = limits.requestTimeoutMs;
    this.keepAliveTimeout = limits.idleTimeoutMs;
    this.timeout = limits.stallTimeoutMs;
    this.#http2 = this.#createHttp2();
    this.#acceptHttp1 = this.listeners("connection") as ((socket: Socket) => void)[];
    this.removeAllListeners("connection");
    this.on("connection", (socket: Socket) => this.#onConnection(socket));
    this.on("request", (request, response) => this.#onRequest(request, response));
  }

  /**
   * Stops listening, closes idle connections and sends GOAWAY to HTTP/2 clients. Pending requests
   * continue.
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
    // Node knows its connections only if this server listens itself, which it does not behind TLS.
    this.#http1.destroy();
    this.#cutUndecided();
    for (const session of this.#sessions) session.destroy();
  }

  #cutUndecided(): void {
    for (const socket of this.#undecided) socket.destroy();
  }

  #onConnection(socket: Socket): void {
    if (!this.#hasRoom()) {
      socket.destroy();
      return;
    }
    this.#open.add(socket, socket.remoteAddress);
    this.#undecided.add(socket);
    sniffProtocol(socket, this.#limits.headersTimeoutMs, (protocol) => {
      this.#undecided.delete(socket);
      if (protocol === "http2") this.#onHttp2(socket);
      else if (protocol === "http1") this.#onHttp1(socket);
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
      // For a request without a body, `complete` stays false until the request is read, although
      // nothing more will arrive.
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
        // Node's compatibility layer creates requests and responses with the same interface as for
        // HTTP/1.1.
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
   * If a client takes too long to send a request or to read a response, only its stream is closed,
   * not the connection. Data that arrives after the response is read and discarded, since unread
   * data would keep the stream open.
   */
  #onStream(stream: ServerHttp2Stream): void {
    const cut = (): void => {
      stream.close(constants.NGHTTP2_CANCEL);
      stream.destroy();
    };
    stream.setTimeout(this.#limits.stallTimeoutMs);
    stream.on("timeout", () => {
      if (stream.writableLength > 0) stream.close(constants.NGHTTP2_CANCEL);
    });
    if (!stream.endAfterHeaders) {
      // An inactivity timeout would not suffice: a client could send a byte now and then.
      const limit = deadline(this.#limits.requestTimeoutMs, systemClock);
      limit.signal.addEventListener("abort", cut);
      for (const event of ["end", "close"]) stream.once(event, () => limit[Symbol.dispose]());
    }
    // Remove the listener of the compatibility layer: it would pause the stream again, although
    // nobody reads it any more.
    stream.once("finish", () => stream.removeAllListeners("data").resume());
  }
}
