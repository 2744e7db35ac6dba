import type { IncomingMessage } from "node:http";

import { ResourcePool } from "@hearth/runtime";

/** Node reads this much from a socket at once, so a smaller body may have arrived already. */
export const READ_BYTES = 64 * 1024;

/** Returns the size of a body that can be left in its socket, or else 0. */
export function deferrableBodyBytes({ httpVersionMajor, headers }: IncomingMessage): number {
  // An HTTP/2 connection delivers a body whether we read it or not. See `UnreadBodies`.
  const sizeBytes = httpVersionMajor === 1 ? Number(headers["content-length"] ?? 0) : 0;
  return sizeBytes > READ_BYTES ? sizeBytes : 0;
}

/**
 * Limits the memory of HTTP/1.1 requests that are queued before their handler starts. Node would
 * read four buffers ahead for each of them. Pausing the socket leaves at most two.
 */
export class UnreadRequests {
  readonly #used: ResourcePool<IncomingMessage>;

  /** @param maxBytes - the memory for all waiting requests, or 0 for no limit. */
  constructor(maxBytes: number) {
    this.#used = new ResourcePool({ capacity: maxBytes || Infinity });
  }

  /**
   * Stops reading a request until {@link resume}. If too many are waiting, we close its
   * connection, because even a rejection would have to wait in the queue.
   */
  pause(request: IncomingMessage): void {
    if (deferrableBodyBytes(request) === 0) return;
    if (this.#used.total >= this.#used.capacity) return void request.socket.destroy();
    this.#used.set(request, 2 * READ_BYTES);
    request.socket.pause();
    request.once("close", () => this.#used.set(request, 0));
  }

  resume(request: IncomingMessage): void {
    if (this.#used.usedBy(request) > 0) request.socket.resume();
    this.#used.set(request, 0);
  }
}
