/**
 * Every response to a client passes through this module, so the limits on responses also hold for
 * services and routes that know nothing about them.
 */
import type { Interceptor } from "@connectrpc/connect";
import { responseFormKey } from "@hearth/rpc";
import type { ResponseLimit } from "@hearth/runtime";
import type { FastifyInstance } from "fastify";

import { incomingRequestKey } from "./bounded-requests.ts";
import { countResponse } from "./response-memory.ts";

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
