/**
 * Every response to a client passes through this module, so the limits on responses also hold for
 * services and routes that know nothing about them.
 */
import type { IncomingMessage } from "node:http";

import type { Interceptor } from "@connectrpc/connect";
import { responseFormKey } from "@hearth/rpc";
import type { ResponseLimit } from "@hearth/runtime";
import type { FastifyInstance } from "fastify";

import { incomingRequestKey } from "./bounded-requests.ts";
import { countBytes } from "./in-flight.ts";

/**
 * The charge for a request covers a response of this size. So an error or an acknowledgement is
 * always sent.
 */
const SMALL_RESPONSE_BYTES = 8 << 10;

/**
 * Returns an interceptor that rejects the response to a unary call before Connect encodes it, if it
 * exceeds `limit` or does not fit into its tenant's limit on requests in flight.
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

/** Replaces the response of a plain HTTP route with 429, unless it fits into its tenant's limit. */
export function countPlainResponses(app: FastifyInstance): void {
  app.addHook("onSend", async ({ raw }, reply, payload: unknown) => {
    if (typeof payload !== "string" && !(payload instanceof Uint8Array)) return payload;
    try {
      countResponse(raw, payload.length);
    } catch (error) {
      // These headers describe the response that we drop, and would be wrong for the error.
      for (const name of ["cache-control", "content-disposition", "content-encoding", "etag"])
        reply.removeHeader(name);
      throw error;
    }
    return payload;
  });
}

/** Pass the size before compression, since the uncompressed bytes may stay in memory just as long. */
function countResponse(request: IncomingMessage | undefined, sizeBytes: number): void {
  if (sizeBytes > SMALL_RESPONSE_BYTES) countBytes(request, sizeBytes);
}
