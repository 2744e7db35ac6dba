/**
 * Every response to a client passes through this module, so the limits on responses also hold for
 * services and routes that know nothing about them.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { constants, type Http2ServerResponse } from "node:http2";

import type { Interceptor } from "@connectrpc/connect";
import { type RequestMetrics, responseFormKey } from "@hearth/rpc";
import { type Clock, ResourcePool, type ResponseLimit, TokenBucket } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { FastifyInstance } from "fastify";

import { UNAUTHENTICATED } from "../access/callers.ts";
import { incomingRequestKey } from "./bounded-requests.ts";

/**
 * Returns an interceptor that rejects the response to a unary call before Connect encodes it, if it
 * exceeds `limit`. Accepted responses count toward the memory limit for responses until they have
 * been sent.
 */
export function responseInterceptor(limit: ResponseLimit): Interceptor {
  return (next) => async (request) => {
    const { contextValues } = request;
    const form = contextValues.get(responseFormKey);
    let writtenBytes = 0;
    if (form.type === "json") {
      const write = (json: Uint8Array): void => {
        limit.check((writtenBytes = json.length));
        form.write(json);
      };
      contextValues.set(responseFormKey, { type: "json", write });
    }
    const response = await next(request);
    if (response.stream) return response;
    const sizeBytes =
      writtenBytes || limit.checkValue(response.message, form.type === "json" ? "json" : "binary");
    countResponse(contextValues.get(incomingRequestKey), sizeBytes);
    return response;
  };
}

/** Counts the memory of the responses of plain HTTP routes until they have been sent. */
export function countPlainResponses(app: FastifyInstance): void {
  app.addHook("onSend", async ({ raw }, _reply, payload: unknown) => {
    if (typeof payload === "string" || payload instanceof Uint8Array) countResponse(raw, payload.length);
    return payload;
  });
}

const LOG_BUDGET = { ratePerSecond: 1 / 60, burst: 1 };
/** Smaller responses are not counted. They take less memory than their connection or stream. */
const MIN_COUNTED_BYTES = 1024;

type Response = ServerResponse | Http2ServerResponse;

/**
 * Limits the memory of the responses that are complete but not sent yet. The limits on queries no
 * longer count such a response, and a client that reads nothing can keep it for minutes.
 *
 * A new response is never rejected, since its client may well be reading. Instead, the tenant that
 * has the most bytes waiting loses its oldest response. Unauthenticated clients lose theirs first,
 * and never displace those of others.
 */
export class ResponseMemory {
  readonly #bytes: ResourcePool;
  readonly #onEviction: () => void;
  /** The size of each response that waits for a tenant's clients, oldest first. */
  readonly #waiting = new Map<string, Map<Response, number>>();

  /**
   * Creates a limiter that allows `maxBytes` in total. Pass 0 to disable the limit.
   *
   * @param onEviction - is called for each response that is cut off.
   */
  constructor(maxBytes: number, onEviction: () => void) {
    this.#bytes = new ResourcePool({ capacity: maxBytes || Infinity });
    this.#onEviction = onEviction;
  }

  /**
   * Makes {@link countResponse} work for a request, until its response closes.
   *
   * @param tenant - the name that the response is charged to (see `fairnessKeyOfClient`).
   */
  track(request: IncomingMessage, response: Response, tenant: string): void {
    counters.set(request, (sizeBytes) => this.#add(tenant, response, sizeBytes));
    response.once("close", () => {
      counters.delete(request);
      this.#remove(tenant, response);
    });
  }

  #add(tenant: string, response: Response, sizeBytes: number): void {
    this.#remove(tenant, response);
    while (!this.#bytes.fits(tenant, sizeBytes)) {
      const victim = this.#victim(tenant, sizeBytes);
      if (victim === undefined) break;
      this.#evictOldest(victim);
    }
    this.#waiting.set(tenant, (this.#waiting.get(tenant) ?? new Map()).set(response, sizeBytes));
    this.#bytes.add(tenant, sizeBytes);
  }

  #victim(addingTenant: string, addedBytes: number): string | undefined {
    if (this.#waiting.has(UNAUTHENTICATED)) return UNAUTHENTICATED;
    const largest = this.#bytes.largest();
    if (largest === undefined || addingTenant === UNAUTHENTICATED) return undefined;
    const ownBytes = this.#bytes.usedBy(addingTenant);
    return ownBytes > 0 && ownBytes + addedBytes > this.#bytes.usedBy(largest) ? addingTenant : largest;
  }

  #evictOldest(victim: string): void {
    const [oldest] = this.#waiting.get(victim)!.keys();
    this.#remove(victim, oldest!);
    abortResponse(oldest!);
    this.#onEviction();
  }

  #remove(tenant: string, response: Response): void {
    const responses = this.#waiting.get(tenant);
    if (responses === undefined) return;
    this.#bytes.add(tenant, -(responses.get(response) ?? 0));
    responses.delete(response);
    if (responses.size === 0) this.#waiting.delete(tenant);
  }
}

const counters = new WeakMap<IncomingMessage, (sizeBytes: number) => void>();

/**
 * Counts the response to `request` until it has been sent. Pass its size before compression, since
 * the uncompressed bytes may stay in memory for just as long.
 */
export function countResponse(request: IncomingMessage | undefined, sizeBytes: number): void {
  if (request && sizeBytes >= MIN_COUNTED_BYTES) counters.get(request)?.(sizeBytes);
}

/** Returns a function that counts a cut response, and logs a warning at most once a minute. */
export function reportEvictedResponses(deps: {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: RequestMetrics;
}): () => void {
  const logBudget = new TokenBucket(LOG_BUDGET, deps.clock);
  return () => {
    deps.metrics.responsesCut.inc();
    if (!logBudget.tryTake()) return;
    deps.logger.warn(
      "too many responses are waiting for their clients, cutting off the oldest; find the client that reads slowly, " +
        "or raise -server.max-response-memory",
    );
  };
}

/** Ends a response so that the client cannot mistake its beginning for the whole. */
function abortResponse(response: Response): void {
  if ("stream" in response) response.stream.close(constants.NGHTTP2_CANCEL);
  response.destroy();
}
