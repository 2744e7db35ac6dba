import type { IncomingMessage } from "node:http";
import { constants, type Http2ServerRequest } from "node:http2";

import { deadline, type Clock } from "@hearth/runtime";

/** The HTTP/1.1 sockets and HTTP/2 streams whose current request has a time limit of its own. */
const exempt = new WeakSet<object>();

/**
 * Gives the client `limitMs` to send the body of this request, instead of the listener's
 * `requestTimeoutMs`. Call this before reading the body.
 */
export function replaceReadTimeout(
  request: IncomingMessage | Http2ServerRequest,
  limitMs: number,
  clock: Clock,
): void {
  const channel = "stream" in request ? request.stream : request.socket;
  if (channel.destroyed) return;
  const limit = deadline(limitMs, clock);
  const end = (): void => {
    limit[Symbol.dispose]();
    exempt.delete(channel);
    channel.off("close", end);
  };
  limit.signal.addEventListener("abort", () => {
    if ("stream" in request) request.stream.close(constants.NGHTTP2_CANCEL);
    channel.destroy();
  });
  exempt.add(channel);
  request.once("end", end);
  channel.once("close", end);
}

export function hasOwnReadTimeout(socketOrStream: object): boolean {
  return exempt.has(socketOrStream);
}
