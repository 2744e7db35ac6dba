import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

import { systemClock } from "@hearth/runtime";

import type { Upload } from "./recording.ts";

const KEPT_HEADERS = ["content-type", "content-encoding", "user-agent"];

export interface UploadProxy extends AsyncDisposable {
  readonly url: string;
  readonly uploads: readonly Upload[];
}

/** Stands in for the server of one instance: it keeps each upload, and responds with a success. */
export async function startUploadProxy(pod: string): Promise<UploadProxy> {
  const uploads: Upload[] = [];
  const server = createServer((request, response) => {
    buffer(request).then(
      (body) => {
        const { url = "" } = request;
        const arrivalMs = systemClock.nowMs();
        uploads.push({
          pod,
          arrivalMs,
          url,
          headers: keptHeaders(request),
          bodyBase64: body.toString("base64"),
        });
        // An empty body is also a valid response to a push with Connect.
        response.writeHead(200, { "Content-Type": "application/proto" }).end();
      },
      // The instance was stopped during an upload, which is after the recorded time.
      () => response.destroy(),
    );
  });
  // An SDK would lose an upload if we closed its idle connection at the wrong moment.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    uploads,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

function keptHeaders({ headers }: IncomingMessage): Record<string, string> {
  return Object.fromEntries(
    KEPT_HEADERS.flatMap((name) => (headers[name] ? [[name, String(headers[name])]] : [])),
  );
}
