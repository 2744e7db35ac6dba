import type { ServerResponse } from "node:http";
import { CanceledError } from "@hearth/errors";

/** Returns a signal that aborts if the client disconnects before it has received the response. */
export function clientSignal(reply: { readonly raw: ServerResponse }): AbortSignal {
  const abort = new AbortController();
  reply.raw.once("close", () => {
    if (!isFullySent(reply.raw)) abort.abort(new CanceledError("the client disconnected"));
  });
  return abort.signal;
}

/**
 * Returns whether the whole response was handed to the connection. Over HTTP/2, `writableFinished`
 * alone would not tell, because it also becomes true when the client cancels its stream.
 */
export function isFullySent(response: ServerResponse): boolean {
  return response.writableEnded && response.writableFinished;
}
