import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerResponse } from "node:http2";
import { FairQueue } from "@hearth/runtime";

/**
 * The maximum number of requests to start in one turn of the event loop. Starting a request takes
 * about 0.2 ms, so this keeps a turn down to a few milliseconds.
 */
export const STARTS_PER_TURN = 20;

interface WaitingRequest {
  /** The client address, tenant and path. */
  readonly owner: string;
  readonly response: ServerResponse;
  readonly begin: () => void;
}

/**
 * Starts requests a few at a time, so that a burst of thousands of requests does not block the main
 * thread. Each combination of client address, tenant and path has its own queue, and the queues are
 * served round-robin. A flood of pushes from one tenant therefore cannot hold up health probes or
 * other tenants. A queued request is dropped if its client disconnects.
 */
export class RequestTurns {
  readonly #waiting = new FairQueue<WaitingRequest>();
  /**
   * The number of requests started in the current turn of the event loop. Whenever this count is
   * above 0, a call to `#nextTurn` is already scheduled.
   */
  #startedCount = 0;

  /**
   * Starts a request by calling `begin`. If this turn of the event loop has already started the
   * maximum number of requests, the call is queued for a later turn.
   *
   * @param share - the result of `shareOf` for the caller's tenants.
   */
  add(request: IncomingMessage, response: ServerResponse, share: string, begin: () => void): void {
    if (this.#startedCount < STARTS_PER_TURN) this.#begin(begin);
    else this.#waiting.add({ owner: queueOf(request, share), response, begin });
  }

  #begin(begin: () => void): void {
    if (this.#startedCount === 0) setImmediate(() => this.#nextTurn());
    this.#startedCount++;
    begin();
  }

  #nextTurn(): void {
    this.#startedCount = 0;
    while (this.#startedCount < STARTS_PER_TURN) {
      const next = this.#waiting.take();
      if (next === undefined) return;
      if (!isClosed(next.response)) this.#begin(next.begin);
    }
  }
}

/** A closed response never emits `close` again, so nothing would clean up after its request. */
function isClosed(response: ServerResponse | Http2ServerResponse): boolean {
  return "stream" in response ? response.stream.destroyed : response.destroyed;
}

function queueOf({ socket, url = "" }: IncomingMessage, share: string): string {
  return JSON.stringify([socket.remoteAddress, share, url.split("?", 1)[0]]);
}
