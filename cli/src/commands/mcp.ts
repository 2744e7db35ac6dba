import { once } from "node:events";
import { thisBuild } from "@hearth/config";
import { failureText } from "@hearth/errors";
import { FileSource, Server } from "@hearth/reports";
import { createMcpServer } from "@hearth/reports/mcp";
import { systemClock } from "@hearth/runtime";
import { serveStdio } from "@modelcontextprotocol/server/stdio";
import { openConnection, serverOptions, type ServerFlags } from "../client/connection.ts";
import { ServerApi } from "../client/server-api.ts";
import { defineCommand } from "../define-command.ts";
import { readUntrustedPath } from "../sources/assistant-files.ts";

export const run = defineCommand<ServerFlags>({
  description:
    "Serves Hearth's read-only tools to a coding assistant, with the Model Context Protocol over standard input and output. The tools work on the server and on local profile files. Your editor starts this command.",
  options: serverOptions("read"),
  examples: ["mcp --url https://profiles.example.com"],
  notes: [
    "The server offers the same tools at /mcp, but without files. docs/guides/mcp.md has the settings for common editors.",
  ],
  async run(_, flags, context) {
    const { host, pathOf, terminal } = context;
    const { address, fetch } = openConnection(flags, context);
    const handle = serveStdio(() =>
      createMcpServer({
        version: thisBuild.version,
        hasFiles: true,
        onBug: (error) => void host.stderr.write(`${failureText(error)}\n`),
        contextFor(signal) {
          const api = new ServerApi(address, "read", fetch);
          return {
            server: new Server(api, address, signal),
            nowMs: systemClock.nowMs(),
            async openFile(name, type) {
              const files = await readUntrustedPath(name, pathOf(name));
              if (!files) return undefined;
              for (const warning of files.flatMap(({ content }) => content.warnings))
                api.warnings.add(warning);
              return new FileSource(name, files, type);
            },
          };
        },
      }),
    );
    if (host.stdin.isTTY) terminal.note("Waiting for an MCP client on standard input; see --help.");
    await once(host.stdin, "close");
    await handle.close();
  },
});
