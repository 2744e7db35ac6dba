import type { ServerResponse } from "node:http";
import { CanceledError } from "@hearth/errors";

/** Returns a signal that aborts if the client disconnects before it has received the response. */
export function clientSignal(reply: { readonly raw: ServerResponse }): AbortSignal {
  const abort = new AbortController();
  reply.raw.once("close", () => {
    if (!reply.raw.writableFinished) abort.abort(new CanceledError("the client disconnected"));
  });
  return abort.signal;
}
