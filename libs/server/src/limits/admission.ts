import type { IncomingMessage, ServerResponse } from "node:http";

import type { RequestMemory } from "./request-memory.ts";
import { RequestScheduler } from "./request-scheduler.ts";
import { UnreadRequests } from "./unread-requests.ts";

/**
 * Calls `begin` once the request may start. `tenant` is who it counts against (see
 * `fairnessKeyOf`).
 */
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

/** Probes use HTTP/1, where a connection cannot bring hundreds of requests at once. */
function isProbe({ httpVersionMajor, url = "" }: IncomingMessage): boolean {
  return httpVersionMajor === 1 && /^[^?]*\/(?:ready|live)(?:\?|$)/u.test(url);
}
