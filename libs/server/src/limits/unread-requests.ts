import type { IncomingMessage } from "node:http";

import { ResourcePool } from "@hearth/runtime";

/** Node reads this much from a socket at once, so a smaller body may have arrived already. */
export const READ_BYTES = 64 * 1024;

/** Returns the size of a body that can be left in its socket, or else 0. */
export function holdableBytes({ httpVersionMajor, headers }: IncomingMessage): number {
  // An HTTP/2 connection delivers a body whether we read it or not. See `UnreadBodies`.
  const sizeBytes = httpVersionMajor === 1 ? Number(headers["content-length"] ?? 0) : 0;
  return sizeBytes > READ_BYTES ? sizeBytes : 0;
}

/**
 * Limits the memory of HTTP/1.1 requests that are queued before their handler starts. Node would
 * read four buffers ahead for each of them. Pausing the socket leaves at most two.
 */
export class UnreadRequests {
  readonly #held: ResourcePool<IncomingMessage>;

  /** @param maxBytes - the memory for all waiting requests, or 0 for no limit. */
  constructor(maxBytes: number) {
    this.#held = new ResourcePool({ capacity: maxBytes || Infinity });
  }

  /**
   * Stops reading a request until {@link release}. If too many are waiting, we close its
   * connection, because even a rejection would have to wait in the queue.
   */
  hold(request: IncomingMessage): void {
    if (holdableBytes(request) === 0) return;
    if (this.#held.total >= this.#held.capacity) return void request.socket.destroy();
    this.#held.set(request, 2 * READ_BYTES);
    request.socket.pause();
    request.once("close", () => this.#held.set(request, 0));
  }

  release(request: IncomingMessage): void {
    if (this.#held.usedBy(request) > 0) request.socket.resume();
    this.#held.set(request, 0);
  }
}
