import { Agent, fetch } from "undici";
import type { Fetch } from "./server-api.ts";

/** Returns a `fetch` with the given TLS settings. Disposing of `resources` closes its sockets. */
export function openAgent(
  connect: NonNullable<Agent.Options["connect"]>,
  resources: AsyncDisposableStack,
): Fetch {
  const dispatcher = resources.adopt(new Agent({ connect }), (agent) => agent.destroy());
  // A redirect would take the client certificate, the tenant and the body to another server.
  return (address, request) => fetch(address, { ...request, dispatcher, redirect: "manual" });
}
