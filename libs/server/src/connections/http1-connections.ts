import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** Marks a connection on which a request is being received or served. */
const BUSY = -1;

/**
 * How long an idle connection stays open during shutdown. We close it once the client has sent
 * nothing for this long.
 */
const LINGER_MS = 200;

/**
 * How many requests a client may send ahead of their responses. Node reads and keeps all of them,
 * even if the client reads no response. None of the known clients sends ahead at all.
 */
export const MAX_PIPELINED_REQUESTS = 8;

/**
 * Tracks which HTTP/1.1 connections are idle. We cannot rely on Node for this, because Node
 * considers a connection idle as soon as the response has been handed to the socket, even if the
 * data is still buffered. Closing the connection at that point would truncate a large response.
 */
export class Http1Connections {
  /**
   * Maps each socket to the value of its `bytesRead` counter when its last response ended, or to
   * {@link BUSY}. If the counter still has that value, no new request has arrived and the
   * connection is idle.
   */
  readonly #bytesReadWhenIdle = new Map<Socket, number>();
  /** For each socket, the functions that start its unanswered requests. The first has been called. */
  readonly #unanswered = new Map<Socket, (() => void)[]>();
  #closing = false;

  /**
   * Starts tracking a connection. The connection starts out as busy, because the first bytes of a
   * request have already arrived.
   */
  add(socket: Socket): void {
    this.#bytesReadWhenIdle.set(socket, BUSY);
    this.#unanswered.set(socket, []);
    socket.once("close", () => {
      this.#bytesReadWhenIdle.delete(socket);
      this.#unanswered.delete(socket);
    });
  }

  /**
   * Marks a connection as busy until `response` closes. Call this when the headers of a request
   * have arrived.
   *
   * @param start - is called once the connection's earlier requests have their responses, unless it
   *   closes before. Node would never report the end of a response that still waits behind others.
   */
  begin(socket: Socket, response: ServerResponse, start: () => void): void {
    const unanswered = this.#unanswered.get(socket);
    if (unanswered === undefined || socket.destroyed) return;
    if (unanswered.push(start) > MAX_PIPELINED_REQUESTS) return void socket.destroy();
    this.#bytesReadWhenIdle.set(socket, BUSY);
    response.once("close", () => this.#onResponseClosed(socket));
    if (unanswered.length === 1) start();
  }

  /** Closes idle connections immediately, and busy connections as soon as they become idle. */
  close(): void {
    this.#closing = true;
    for (const [socket, bytesRead] of this.#bytesReadWhenIdle) {
      if (bytesRead === socket.bytesRead) socket.destroy();
      else if (this.#unanswered.get(socket)?.length === 0) closeWhenSilent(socket);
    }
  }

  #onResponseClosed(socket: Socket): void {
    const unanswered = this.#unanswered.get(socket);
    if (unanswered === undefined || socket.destroyed) return;
    unanswered.shift();
    if (unanswered[0]) return unanswered[0]();
    this.#bytesReadWhenIdle.set(socket, socket.bytesRead);
    if (this.#closing) closeWhenSilent(socket.end());
  }
}

/**
 * Closes a connection once the client has stopped sending. If we responded early, the client may
 * still be uploading its request, and could lose the response if we closed the connection
 * immediately.
 */
function closeWhenSilent(socket: Socket): void {
  socket.setTimeout(LINGER_MS, () => socket.destroy());
}
