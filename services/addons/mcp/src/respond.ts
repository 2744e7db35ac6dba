import { toBinary } from "@bufbuild/protobuf";
import type { Transport } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import { Server, type ApiClient, type UiLocation } from "@hearth/reports";
import { createMcpServer } from "@hearth/reports/mcp";
import { ALLOW_PARTIAL, CLIENT_ACCEPT } from "@hearth/reports/text/api";
import { readWarnings } from "@hearth/reports/text/estimates";
import type { SmallServiceDeps } from "@hearth/server/small-service";
import { createMcpHandler } from "@modelcontextprotocol/server";

/** This replaces the default of 30 seconds, so that -query-frontend.exact-timeout decides. */
const QUERY_TIMEOUT_MS = 3_600_000;

export interface RespondDeps extends Pick<SmallServiceDeps, "publicApi" | "clock" | "logger"> {
  readonly version: string;
}

export interface McpRequest {
  readonly headers: Headers;
  readonly body: Uint8Array;
  readonly caller: Parameters<SmallServiceDeps["publicApi"]>[0];
  readonly site: UiLocation;
  /** Counts a response toward the memory of the request, and throws if it does not fit. */
  readonly onResponse: (sizeBytes: number) => void;
  /** Runs an API call once the tenant is below its limit on concurrent calls. */
  readonly limitConcurrency: <T>(call: () => Promise<T>, signal: AbortSignal) => Promise<T>;
}

/**
 * Handles one message, in the current version of MCP or an older one. The tools call the public
 * APIs as the request's caller, so its tenants and limits apply.
 *
 * @throws {InvalidArgumentError} for a batch, with which one request could start many queries.
 */
export async function respond(
  request: McpRequest,
  deps: RespondDeps,
  signal: AbortSignal,
): Promise<Response> {
  const { headers, caller, site } = request;
  const body = new TextDecoder().decode(request.body);
  if (body.trimStart().startsWith("["))
    throw new InvalidArgumentError("JSON-RPC batches are not supported; send one message per request");
  const server = () =>
    createMcpServer({
      version: deps.version,
      hasFiles: false,
      contextFor: (canceled) => ({
        server: new Server(
          clientOf(deps.publicApi(caller, request.onResponse), request),
          site,
          AbortSignal.any([signal, canceled]),
        ),
        nowMs: deps.clock.nowMs(),
      }),
      onBug: (error) => deps.logger.error("an MCP tool failed", { error }),
    });
  // The tools never change, so no client needs a stream that stays open.
  const handler = createMcpHandler(server, { maxSubscriptions: 0 });
  return await handler.fetch(new Request("http://localhost/mcp", { method: "POST", headers, body, signal }));
}

function clientOf(transport: Transport, { limitConcurrency }: McpRequest): ApiClient {
  const client: ApiClient = {
    warnings: new Set(),
    filterNotes: new Set(),
    estimates: [],
    isExact: false,
    async call(method, request, signal) {
      const headers = {
        accept: CLIENT_ACCEPT,
        ...ALLOW_PARTIAL,
        ...(client.isExact && { "x-hearth-exact": "true" }),
      };
      const { message, header } = await limitConcurrency(
        () => transport.unary(method, signal, QUERY_TIMEOUT_MS, headers, request),
        signal,
      );
      const { warning, estimate } = readWarnings(header);
      if (estimate) client.estimates.push(estimate);
      if (warning) client.warnings.add(warning);
      return message;
    },
    download: async (method, request, signal) =>
      toBinary(method.output, await client.call(method, request, signal)),
  };
  return client;
}
