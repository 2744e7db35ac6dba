import { once } from "node:events";
import { createServer, request, type IncomingMessage } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { PassThrough } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "@jest/globals";

import { serveOneByOne, PipelinedResponse } from "./pipelined-requests.ts";

describe("serveOneByOne", () => {
  it("gives other work a turn while it parses a body of tiny chunks", async () => {
    const packet = Buffer.from("1\r\na\r\n".repeat(10_000));
    let parsedBytes = 0;
    const socket = new PassThrough().on("data", (bytes: Buffer) => (parsedBytes += bytes.length));
    serveOneByOne(socket as unknown as Socket, () => undefined);
    const parsedBeforeOthers = new Promise((resolve) => {
      setImmediate(() => resolve(parsedBytes));
    });

    for (let count = 0; count < 30; count++) socket.write(packet);
    await once(socket.end(), "end");

    expect(await parsedBeforeOthers).toBeLessThan(packet.length / 3);
    expect(parsedBytes).toBe(30 * packet.length);
  });

  it("delivers a large body intact, although it frees the socket's buffers early", async () => {
    const body = Buffer.alloc(6 << 20, "0123456789a");
    await using server = createServer({ ServerResponse: PipelinedResponse }).on("connection", (socket) =>
      serveOneByOne(socket, () => undefined),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    request({ host: "127.0.0.1", port, method: "POST", agent: false }).end(body);

    const [incoming, response] = (await once(server, "request")) as [IncomingMessage, PipelinedResponse];
    const received = await buffer(incoming);
    await once(response.end(), "close");

    expect(received.equals(body)).toBe(true);
  });
});
