import { CanceledError, InvalidArgumentError } from "@hearth/errors";
import { KeyedSemaphore } from "@hearth/runtime";
import { callerOf, countEstimate, needs, readBody, type Routes } from "@hearth/server";
import { fairnessKeyOf } from "@hearth/tenancy";
import type { FastifyRequest } from "fastify";

import type { RespondDeps, McpRequest } from "./respond.ts";

export interface McpSettings {
  /** The URL at which people open the UI, or an empty string if only the request can tell. */
  readonly externalUrl: string;
  /** The path prefix that a reverse proxy removes from requests, if there is one. */
  readonly baseUrl: string;
  readonly multitenancyEnabled: boolean;
}

/** A call of a tool has a few short arguments. */
const MAX_REQUEST_BYTES = 64 * 1024;
/**
 * Limits the tools' API calls per tenant (`perKey`) and in total. Their responses count toward the
 * memory limit only on arrival, so few may be pending.
 */
const CONCURRENT_CALLS = { perKey: 4, total: 16 };
/** A decoded response and the report built from it take about this many times its size. */
const DECODED_SIZE_FACTOR = 8;

/** Serves `POST /mcp`. Every request stands alone, so any query frontend can serve it. */
export function mcpRoutes(settings: McpSettings, deps: RespondDeps): Routes {
  const calls = new KeyedSemaphore(CONCURRENT_CALLS);
  return (app) => {
    app.post("/mcp", needs("read"), async (request, reply) => {
      const caller = callerOf(request.raw);
      const tenants = caller.requireTenants();
      const gone = new AbortController();
      reply.raw.once("close", () => gone.abort(new CanceledError("the client disconnected")));
      const body = await readBody(request.raw, MAX_REQUEST_BYTES, tooLarge);
      const url =
        settings.externalUrl || originOf(request) + settings.baseUrl.replace(/(?<!\/)\/+$/u, "") + app.prefix;
      const site = { url, tenant: settings.multitenancyEnabled ? tenants.join("|") : "" };
      // Most servers never get such a request, so they need not load the MCP SDK.
      const { respond } = await import("./respond.ts");
      const limits: Pick<McpRequest, "onResponse" | "limitConcurrency"> = {
        onResponse: (sizeBytes) => countEstimate(request.raw, DECODED_SIZE_FACTOR * sizeBytes),
        limitConcurrency: (call, signal) => calls.run(fairnessKeyOf(tenants), call, signal),
      };
      const response = await respond(
        { headers: headersOf(request), body, caller, site, ...limits },
        deps,
        gone.signal,
      );
      return await reply
        .code(response.status)
        .headers(Object.fromEntries(response.headers))
        .send(Buffer.from(await response.arrayBuffer()));
    });
  };
}

/** These headers can be forged, but they affect only the links in the sender's own results. */
function originOf({ headers, protocol, host }: FastifyRequest): string {
  const forwarded = (name: string): string | undefined => headers[name]?.toString().split(",")[0]?.trim();
  const origin = `${forwarded("x-forwarded-proto") ?? protocol}://${forwarded("x-forwarded-host") ?? host}`;
  return URL.parse(origin)?.origin ?? "";
}

/** The MCP SDK has no use for credentials, or for the pseudo-headers of HTTP/2. */
function headersOf({ headers }: FastifyRequest): Headers {
  const wanted = Object.entries(headers).filter(([name]) => /^(?:accept|content-type|mcp-.*)$/u.test(name));
  return new Headers(wanted.map(([name, value]): [string, string] => [name, String(value)]));
}

function tooLarge(sizeBytes: number, maxBytes: number): Error {
  return new InvalidArgumentError(
    `the MCP request is too large: size_bytes=${sizeBytes} limit_bytes=${maxBytes} (not configurable)`,
  );
}
