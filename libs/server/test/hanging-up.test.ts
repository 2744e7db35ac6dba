import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";

import { expect, it, jest } from "@jest/globals";

import { QuerierService } from "@hearth/proto/querier/v1";
import { implement } from "@hearth/rpc";

import { startServer } from "./support/start-server.ts";

it("a client that hangs up in the middle of a long answer leaves nothing in the log", async () => {
  using printed = jest.spyOn(console, "error").mockImplementation(() => undefined);
  // This is more than the buffers of the sockets hold, so the server is still writing.
  const names = ["x".repeat(16 * 2 ** 20)];
  const server = await startServer({
    services: [implement(QuerierService, { labelNames: () => ({ names }) })],
  });
  try {
    const call = request(`${server.baseUrl}/querier.v1.QuerierService/LabelNames`, {
      method: "POST",

      headers: {
        "content-type": "application/proto",
        "transfer-encoding": "chunked",
        "x-scope-orgid": "acme",
      },
    });
    const [response] = (await once(call.end(), "response")) as [IncomingMessage];
    expect(response.statusCode).toBe(200);
    response.on("error", () => undefined).socket.end(() => response.destroy());
  } finally {
    await server[Symbol.asyncDispose]();
  }
  expect(printed).not.toHaveBeenCalled();
  expect(server.events.filter(({ level }) => level === "error")).toEqual([]);
});
