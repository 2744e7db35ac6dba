import { Agent, fetch } from "undici";
import type { Fetch } from "./server-api.ts";

/** An exact query (one that reads all samples) may take longer than undici's five minutes. */
const RESPONSE_TIMEOUT_MS = 3_600_000;

/** Returns a `fetch` with the given TLS settings. Disposing of `resources` closes its sockets. */
export function openAgent(
  connect: NonNullable<Agent.Options["connect"]>,
  resources: AsyncDisposableStack,
): Fetch {
  const options = { connect, headersTimeout: RESPONSE_TIMEOUT_MS };
  const dispatcher = resources.adopt(new Agent(options), (agent) => agent.destroy());
  // A redirect would take the client certificate, the tenant and the body to another server.
  return (address, request) => fetch(address, { ...request, dispatcher, redirect: "manual" });
}
