import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { defaultLimits } from "../index.ts";
import { DualProtocolServer } from "./dual-protocol-server.ts";
import { MAX_PIPELINED_REQUESTS } from "./http1-connections.ts";
import { OpenConnections } from "./open-connections.ts";

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

/** Starts a server and opens one connection to it. */
async function connectTo(handler: Handler): Promise<AsyncDisposable & { readonly socket: Socket }> {
  const server = new DualProtocolServer(defaultLimits, new OpenConnections(1), handler).listen(
    0,
    "127.0.0.1",
  );
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1").setNoDelay(true);
  await once(socket, "connect");
  const close = async (): Promise<void> => {
    socket.destroy();
    server.closeAllConnections();
    await once(server.close(), "close");
  };
  return { socket, [Symbol.asyncDispose]: close };
}

const BODY = "no head:\r\n\r\nGET /";
const REQUESTS = [
  "GET /0 HTTP/1.1\r\nHost: x\r\n\r\n",
  `POST /1 HTTP/1.1\r\nHost: x\r\nContent-Length: ${BODY.length}\r\n\r\n${BODY}`,
  "POST /2 HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n",
  `POST /3 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n${BODY.length.toString(16)}\r\n${BODY}\r\n0\r\n\r\n`,
  "\r\nPUT /4 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\nTrailer: x\r\n\r\n",
  "GET /5 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
];

/**
 * Returns a handler that echoes the request's path and body. It responds asynchronously, in a later
 * iteration of the event loop.
 */
function echo(begin: () => void, end: () => void): Handler {
  return (request, response) => {
    begin();
    const body: Buffer[] = [];
    request.on("data", (part: Buffer) => body.push(part));
    request.on("end", () =>
      setImmediate(() => {
        end();
        response.end(`<${request.url} ${Buffer.concat(body).toString()}>`);
      }),
    );
  };
}

describe("pipelined requests on one HTTP/1.1 connection", () => {
  const all = REQUESTS.join("");
  it.each([1, 2, 3, 5, 7, 50, all.length])(
    "are processed in order, one at a time, if they arrive in chunks of %d bytes",
    async (pieceLength) => {
      let pendingCount = 0;
      const seen: number[] = [];
      const handler = echo(
        () => seen.push(++pendingCount),
        () => pendingCount--,
      );
      await using connection = await connectTo(handler);
      const { socket } = connection;
      let responses = "";
      socket.on("data", (data: Buffer) => (responses += data.toString()));
      for (let at = 0; at < all.length; at += pieceLength) {
        await new Promise((resolve) => socket.write(all.slice(at, at + pieceLength), resolve));
      }
      await once(socket, "close");
      expect(responses.match(/<[^>]*>/g)).toEqual([
        "</0 >",
        `</1 ${BODY}>`,
        "</2 >",
        `</3 ${BODY}>`,
        "</4 x>",
        "</5 >",
      ]);
      expect(seen).toEqual(REQUESTS.map(() => 1));
    },
  );

  it("do not start while the client reads no responses", async () => {
    let pendingCount = 0;
    const stuck = Promise.withResolvers<void>();
    await using connection = await connectTo((_, response) => {
      pendingCount++;
      response.once("close", () => pendingCount--);
      if (!response.write(Buffer.alloc(16 << 20))) stuck.resolve();
      response.end();
    });
    connection.socket.pause().write(REQUESTS[0]!.repeat(MAX_PIPELINED_REQUESTS));
    await stuck.promise;
    expect(pendingCount).toBe(1);
  });

  it("lose their connection if they are too many", async () => {
    let startedCount = 0;
    await using connection = await connectTo(() => startedCount++);
    const socket = connection.socket.on("error", () => undefined);
    socket.resume().write(REQUESTS[0]!.repeat(MAX_PIPELINED_REQUESTS + 1));
    await new Promise((resolve) => socket.once("close", resolve));
    expect(startedCount).toBe(1);
  });
});
