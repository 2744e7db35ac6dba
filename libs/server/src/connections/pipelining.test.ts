import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { defaultLimits } from "../index.ts";
import { DualProtocolServer } from "./dual-protocol-server.ts";

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

/** Starts a server and opens one connection to it. */
async function connectTo(handler: Handler): Promise<AsyncDisposable & { readonly socket: Socket }> {
  const server = new DualProtocolServer(defaultLimits).on("request", handler).listen(0, "127.0.0.1");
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

  it("yield to the event loop after each response", async () => {
    let turn = 0;
    const turns: number[] = [];
    await using connection = await connectTo((_, response) => {
      turns.push(turn);
      setImmediate(() => turn++);
      response.end();
    });
    connection.socket.resume().write(REQUESTS[0]!.repeat(100) + REQUESTS[5]!);
    await once(connection.socket, "close");
    expect(new Set(turns).size).toBe(101);
  });

  it("do not start while the client reads no responses", async () => {
    let pendingCount = 0;
    const stuck = Promise.withResolvers<void>();
    await using connection = await connectTo((_, response) => {
      pendingCount++;
      response.once("close", () => pendingCount--);
      if (!response.write(Buffer.alloc(16 << 20))) stuck.resolve();
      response.end();
    });
    connection.socket.pause().write(REQUESTS[0]!.repeat(1000));
    await stuck.promise;
    expect(pendingCount).toBe(1);
  });

  it("are parsed one at a time even if Node rejects them itself", async () => {
    let readCount = 0;
    const count = (): void => void readCount++;
    await using connection = await connectTo(() => undefined);
    subscribe("http.server.request.start", count);
    connection.socket.resume().write("GET /without-host HTTP/1.1\r\n\r\n".repeat(100));
    await once(connection.socket, "close");
    unsubscribe("http.server.request.start", count);
    expect(readCount).toBe(1);
  });
});
