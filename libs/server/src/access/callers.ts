import type { IncomingMessage } from "node:http";

import { invariant } from "@hearth/errors";
import { Caller, type CallerSettings } from "@hearth/tenancy";

const callers = new WeakMap<IncomingMessage, Caller>();

/** Decides who sent a request. The server calls this first, whichever path the request takes. */
export function identifyCaller(request: IncomingMessage, settings: CallerSettings): Caller {
  const caller = new Caller(
    { headers: request.headers, remoteAddress: request.socket.remoteAddress },
    settings,
  );
  callers.set(request, caller);
  return caller;
}

/** Returns the caller that {@link identifyCaller} found. Throws if that has not been called. */
export function callerOf(request: IncomingMessage): Caller {
  const caller = callers.get(request);
  invariant(caller !== undefined, "the server has identified the caller");
  return caller;
}
