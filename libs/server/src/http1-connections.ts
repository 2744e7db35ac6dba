import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** Marks a connection on which a request is being received or answered. */
const BUSY = -1;

/** Time that a closing server waits for further bytes on a connection without a pending request. */
const LINGER_MS = 200;

/**
 * Tracks which HTTP/1.1 connections are idle. Node's own tracking considers a connection idle as
 * soon as the response has been written to the socket, even if it has not been sent yet, so that
 * closing would truncate large responses.
 */
export class Http1Connections {
  /**
   * `bytesRead` of each socket at the end of its last response, or {@link BUSY}. A connection is
   * idle as long as its `bytesRead` has not changed.
   */
  readonly #readWhenIdle = new Map<Socket, number>();
  /** Number of pending responses of each socket. */
  readonly #answering = new Map<Socket, number>();
  #closing = false;

  /** Adds a connection. Its first bytes have already arrived, so it is busy with a request. */
  add(socket: Socket): void {
    this.#readWhenIdle.set(socket, BUSY);
    socket.once("close", () => {
      this.#readWhenIdle.delete(socket);
      this.#answering.delete(socket);
    });
  }

  /** Called when the headers of a request have arrived. */
  begin(socket: Socket, response: ServerResponse): void {
    this.#answering.set(socket, (this.#answering.get(socket) ?? 0) + 1);
    this.#readWhenIdle.set(socket, BUSY);
    response.once("close", () => this.#onAnswered(socket));
  }

  /** Closes idle connections now, and the others as soon as they become idle. */
  close(): void {
    this.#closing = true;
    for (const [socket, bytesRead] of this.#readWhenIdle) {
      if (bytesRead === socket.bytesRead) socket.destroy();
      else if (this.#answering.get(socket) === 0) closeWhenSilent(socket);
    }
  }

  /** Closes all connections, aborting pending requests. */
  destroy(): void {
    for (const socket of this.#readWhenIdle.keys()) socket.destroy();
  }

  #onAnswered(socket: Socket): void {
    const left = (this.#answering.get(socket) ?? 1) - 1;
    if (!this.#readWhenIdle.has(socket)) return;
    this.#answering.set(socket, left);
    if (left > 0) return;
    this.#readWhenIdle.set(socket, socket.bytesRead);
    if (this.#closing) closeWhenSilent(socket.end());
  }
}

/**
 * Closes a connection once the client sends nothing more. The client may still be sending a request
 * that was answered early, and could lose the response if the connection were closed at once.
 */
function closeWhenSilent(socket: Socket): void {
  socket.setTimeout(LINGER_MS, () => socket.destroy());
}
