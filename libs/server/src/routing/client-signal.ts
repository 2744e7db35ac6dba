import { CanceledError } from "@hearth/errors";
import type { FastifyReply } from "fastify";

/** Returns a signal that aborts if the client disconnects before it has received the response. */
export function clientSignal(reply: FastifyReply): AbortSignal {
  const abort = new AbortController();
  reply.raw.once("close", () => {
    if (!reply.raw.writableFinished) abort.abort(new CanceledError("client disconnected"));
  });
  return abort.signal;
}
