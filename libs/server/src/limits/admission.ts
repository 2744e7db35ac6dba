import type { IncomingMessage, ServerResponse } from "node:http";

import type { RequestMemory } from "./request-memory.ts";
import { RequestTurns } from "./request-turns.ts";
import { UnreadRequests } from "./unread-requests.ts";

/**
 * Calls `begin` once the request may start. `tenant` is who it counts against (see
 * `fairnessKeyOf`).
 */
type Admit = (request: IncomingMessage, response: ServerResponse, tenant: string, begin: () => void) => void;

/**
 * Chains the gates (steps that can delay or reject a request) between a request's headers and its
 * handler. A request waits first for memory, and then for its turn in a round-robin of tenants, so
 * that freed memory cannot start many requests at once. Its body stays unread meanwhile.
 * "Admission" in docs/internals/architecture.md lists the gates before and after these.
 *
 * @param memory - is undefined on an internal listener, whose requests only take turns.
 */
export function admission(memory: RequestMemory | undefined, maxUnreadBytes = 0): Admit {
  const turns = new RequestTurns();
  // Health probes have their own queue. Behind a flood, they would wait until they were cut off.
  const probeTurns = new RequestTurns();
  const unread = new UnreadRequests(memory ? maxUnreadBytes : 0);
  return (request, response, tenant, begin) => {
    let hasBegun = false;
    const takeTurn = (): void =>
      (isProbe(request) ? probeTurns : turns).add(request, response, tenant, () => {
        hasBegun = true;
        unread.release(request);
        begin();
      });
    if (memory) memory.admit(request, response, tenant, takeTurn);
    else takeTurn();
    if (!hasBegun) unread.hold(request);
  };
}

/** Probes use HTTP/1, where a connection cannot bring hundreds of requests at once. */
function isProbe({ httpVersionMajor, url = "" }: IncomingMessage): boolean {
  return httpVersionMajor === 1 && /^[^?]*\/(?:ready|live)(?:\?|$)/u.test(url);
}
