import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { extname } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import type { FileFormat } from "@hearth/formats/table";
import { systemRandom } from "@hearth/runtime";
import {
  ASSET_PATH,
  ASSET_TYPES,
  BundleLoader,
  CONTENT_SECURITY_POLICY,
  renderUiPage,
  type Bundle,
  type UiConfig,
} from "@hearth/ui";
import { Argument, Option } from "commander";
import { stopSignal } from "../command.ts";
import { defineCommand, positiveInteger } from "../define-command.ts";
import { openFile, parseFile } from "../sources/local-files.ts";
import { inputFormatOption } from "../sources/sources.ts";

interface Flags {
  readonly browser: boolean;
  readonly port?: number;
  readonly inputFormat?: FileFormat;
}

interface Page {
  readonly type: string;
  readonly content: string | Uint8Array;
}

/** Without a tenant, the UI asks the server for nothing. */
const CONFIG: UiConfig = {
  multitenancyEnabled: false,
  tenant: "",
  maxQueryLengthMs: 0,
  maxQueryLookbackMs: 0,
};
const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: "open", win32: "explorer" };

export const run = defineCommand<Flags>({
  description:
    "Shows a profile file in the browser, with Hearth's flame graph. The file stays on this machine. It is served until you press Ctrl-C.",
  arguments: [new Argument("<file>", "a profile in any format, or - for standard input")],
  options: [
    new Option("--no-browser", "only print the address"),
    new Option("--port <port>", "listen on this port, for example to forward it with ssh").argParser(
      positiveInteger,
    ),
    inputFormatOption(),
  ],
  examples: ["open cpu.pprof", "open app.jfr --no-browser --port 8080"],
  async run([name = ""], flags, { host, pathOf, terminal }) {
    const file = await openFile(pathOf(name), host.stdin);
    // Parse the file here too, so that an error appears in the terminal instead of the browser.
    const { content } = await parseFile(name, file, flags.inputFormat);
    const pages = await pagesOf(
      await new BundleLoader().current(),
      file,
      flags.inputFormat && content.format,
    );
    // Other users of this machine, and web pages, can reach the port. They cannot guess the path.
    const secret = Buffer.alloc(16);
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- not an array
    systemRandom.fill(secret);
    const base = `/${secret.toString("hex")}/`;
    const server = createServer(({ url = "" }, response) => {
      const [path = ""] = url.split("?");
      if (path === base) response.writeHead(302, { location: "file" }).end();
      else send(response, path.startsWith(base) ? pages.get(path.slice(base.length)) : undefined);
    });
    await once(server.listen(flags.port ?? 0, "127.0.0.1"), "listening").catch((cause: Error) => {
      throw new FailedPreconditionError(`cannot listen; choose another --port: ${cause.message}`, { cause });
    });
    const stop = stopSignal(host);
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}file`;
    terminal.result({ url }, url);
    terminal.note("Press Ctrl-C to stop.");
    if (flags.browser) {
      spawn(host.env["BROWSER"] || (OPENERS[host.platform] ?? "xdg-open"), [url], {
        stdio: "ignore",
        detached: true,
      })
        .on("error", () => terminal.note("No browser was found, so open the address yourself."))
        .unref();
    }
    await once(stop, "abort");
    server.close().closeAllConnections();
  },
});

async function pagesOf({ files, manifest }: Bundle, file: File, format = ""): Promise<Map<string, Page>> {
  const config = JSON.stringify(CONFIG);
  const html = renderUiPage(manifest, {
    view: "file",
    baseHref: "./",
    config,
    session: "",
    file: { name: file.name, format },
  });
  const assets = [...files].flatMap(([name, content]): [string, Page][] => {
    const type = ASSET_TYPES[extname(name)];
    return type === undefined ? [] : [[`${ASSET_PATH}/${name}`, { type, content }]];
  });
  return new Map([
    ...assets,
    ["file", { type: "text/html; charset=utf-8", content: html }],
    ["content", { type: "application/octet-stream", content: await file.bytes() }],
  ]);
}

function send(response: ServerResponse, page: Page | undefined): void {
  const headers = {
    "content-security-policy": CONTENT_SECURITY_POLICY,
    "x-content-type-options": "nosniff",
    "referrer-policy": "no-referrer",
  };
  response
    .writeHead(page ? 200 : 404, { ...headers, "content-type": page?.type ?? "text/plain" })
    .end(page?.content ?? "not found\n");
}
