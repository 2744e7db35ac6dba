import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import { Client as OldClient } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport as OldStdio } from "@modelcontextprotocol/sdk/client/stdio.js";
import { StreamableHTTPClientTransport as OldHttp } from "@modelcontextprotocol/sdk/client/streamableHttp.js";

import { HEARTH } from "./transcript.ts";

export interface Assistant extends AsyncDisposable {
  listTools(): Promise<{ name: string; annotations?: object | undefined }[]>;
  call(name: string, input: Record<string, unknown>): Promise<{ text: string; isError: boolean }>;
}

export interface AssistantOptions {
  readonly generation: "current" | "1.x";
  readonly transport: "http" | "stdio";
  readonly headers?: Record<string, string>;
  readonly program?: readonly string[];
}

/** Connects one of the official clients to a server, directly or through `hearth mcp`. */
export async function connectAssistant(url: string, options: AssistantOptions): Promise<Assistant> {
  const { generation, transport, headers = {}, program: [command = "", ...args] = HEARTH } = options;
  const info = { name: "test", version: "1" };
  const stdio = { command, args: [...args, "mcp"], env: { HEARTH_URL: url, TZ: "UTC" } };
  const http = [new URL(`${url}/mcp`), { requestInit: { headers } }] as const;
  const client =
    generation === "current"
      ? new Client(info, { versionNegotiation: { mode: "auto" } })
      : (new OldClient(info) as unknown as Client);
  const transports = {
    current: {
      http: () => new StreamableHTTPClientTransport(...http),
      stdio: () => new StdioClientTransport(stdio),
    },
    "1.x": { http: () => new OldHttp(...http), stdio: () => new OldStdio(stdio) },
  };
  await client.connect(transports[generation][transport]());
  return {
    listTools: async () => (await client.listTools()).tools,
    async call(name, input) {
      const { content, isError = false } = await client.callTool({ name, arguments: input });
      return { text: content.map((part) => (part.type === "text" ? part.text : "")).join(""), isError };
    },
    [Symbol.asyncDispose]: () => client.close(),
  };
}
