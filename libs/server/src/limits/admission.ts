import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerResponse } from "node:http2";

import { FairQueue, yieldToEventLoop } from "@hearth/runtime";

import { type RequestMemory, UnreadRequests } from "./request-memory.ts";

/** Calls `begin` once the request may start. `tenant` is its fairness key (see `fairnessKeyOf`). */
type Admit = (request: IncomingMessage, response: ServerResponse, tenant: string, begin: () => void) => void;

/**
 * Chains the checks that can delay or reject a request between its headers and its
 * handler. A request waits first for memory, and then in a queue that serves tenants round-robin,
 * so that freed memory cannot start many requests at once. Its body stays unread meanwhile.
 * "Admission" in docs/internals/architecture.md lists the checks before and after these.
 *
 * @param memory - is undefined on an internal listener, whose requests only wait in the queue.
 */
export function admission(memory: RequestMemory | undefined, maxUnreadBytes = 0): Admit {
  const scheduler = new RequestScheduler();
  // Health probes have their own queue. Behind a flood, they would wait until they were cut off.
  const probeScheduler = new RequestScheduler();
  const unread = new UnreadRequests(memory ? maxUnreadBytes : 0);
  return (request, response, tenant, begin) => {
    let hasBegun = false;
    const schedule = (): void =>
      (isProbe(request) ? probeScheduler : scheduler).add(request, response, tenant, () => {
        hasBegun = true;
        unread.resume(request);
        begin();
      });
    if (memory) memory.admit(request, response, tenant, schedule);
    else schedule();
    if (!hasBegun) unread.pause(request);
  };
}

/**
 * The maximum number of requests to start in one iteration of the event loop. Starting a request
 * takes about 0.2 ms, so this keeps an iteration down to a few milliseconds.
 */
export const STARTS_PER_ITERATION = 20;

interface WaitingRequest {
  /** The client address and the path. */
  readonly fairnessKey: string;
  readonly response: ServerResponse;
  readonly begin: () => void;
}

/**
 * Starts requests a few at a time, so that a burst of thousands of requests does not block the main
 * thread. Tenants are served round-robin, and all callers without one count as a single tenant.
 * Within a tenant, each combination of client address and path has its own queue. So neither a
 * flood of pushes nor one from many addresses can hold up other tenants.
 */
export class RequestScheduler {
  /** The waiting requests of each tenant. The first tenant in the map is served next. */
  readonly #waiting = new Map<string, FairQueue<WaitingRequest>>();
  /**
   * The number of requests started in the current iteration of the event loop. Whenever this count
   * is above 0, a call to `#nextIteration` is already scheduled.
   */
  #startedCount = 0;

  /**
   * Starts a request by calling `begin`. If this iteration of the event loop has already started
   * the maximum number of requests, the call is queued for a later iteration.
   *
   * @param tenant - the tenant in whose queue the request waits (see `fairnessKeyOf`).
   */
  add(request: IncomingMessage, response: ServerResponse, tenant: string, begin: () => void): void {
    if (this.#startedCount < STARTS_PER_ITERATION) return this.#begin(begin);
    if (isClosed(response)) return;
    const queue = this.#waiting.get(tenant) ?? new FairQueue();
    const waiting = { fairnessKey: queueOf(request), response, begin };
    this.#waiting.set(tenant, queue);
    queue.add(waiting);
    // Drop a closed request at once, because no limit counts the memory that it holds in the queue.
    response.once("close", () => queue.drop(waiting));
  }

  #begin(begin: () => void): void {
    if (this.#startedCount === 0) void yieldToEventLoop().then(() => this.#nextIteration());
    this.#startedCount++;
    begin();
  }

  #nextIteration(): void {
    this.#startedCount = 0;
    // A tenant that is set again moves to the end, where this loop meets it again.
    for (const [tenant, queue] of this.#waiting) {
      if (this.#startedCount >= STARTS_PER_ITERATION) return;
      const next = queue.take();
      this.#waiting.delete(tenant);
      if (!queue.isEmpty) this.#waiting.set(tenant, queue);
      if (next && !isClosed(next.response)) this.#begin(next.begin);
    }
  }
}

/** A closed response never emits `close` again, so nothing would clean up after its request. */
function isClosed(response: ServerResponse | Http2ServerResponse): boolean {
  return "stream" in response ? response.stream.destroyed : response.destroyed;
}

function queueOf({ socket, url = "" }: IncomingMessage): string {
  return JSON.stringify([socket.remoteAddress, url.split("?", 1)[0]]);
}

/**
 * Recognizes health probes. Only HTTP/1 counts, because one HTTP/2 connection could put hundreds of
 * requests into their queue at once.
 */
function isProbe({ httpVersionMajor, url = "" }: IncomingMessage): boolean {
  return httpVersionMajor === 1 && /^[^?]*\/(?:ready|live)(?:\?|$)/u.test(url);
}
