import { once } from "node:events";
import { request, ServerResponse } from "node:http";
import { connect as connectHttp2, constants } from "node:http2";
import { connect, type Socket } from "node:net";
import type { Writable } from "node:stream";

import { describe, expect, it, jest } from "@jest/globals";

import { QuerierService } from "@hearth/proto/querier/v1";
import { implement } from "@hearth/rpc";
import { yieldToEventLoop } from "@hearth/runtime";

import { clientSignal, needs, type Routes } from "../src/index.ts";
import { type RunningServer, startServer } from "./support/start-server.ts";

const PATH = "/querier.v1.QuerierService/LabelNames";
/** This is more than the buffers of the sockets hold, so the server is still writing. */
const names = ["x".repeat(16 * 2 ** 20)];
const EMPTY_FRAME = Buffer.alloc(5);

interface Call {
  readonly socket: Socket;
  readonly stream: Writable & { close?: (code: number) => void };
}

const close = ({ socket }: Call): unknown => socket.end(() => socket.destroy());
const reset = ({ socket }: Call): unknown => socket.resetAndDestroy();
const cancel = ({ stream }: Call): unknown => stream.close?.(constants.NGHTTP2_CANCEL);
const fail = ({ stream }: Call): unknown => stream.close?.(constants.NGHTTP2_INTERNAL_ERROR);

const HANG_UPS = [
  { how: "closes its HTTP/1.1 connection", open: openHttp1, hangUp: close },
  { how: "resets its HTTP/1.1 connection", open: openHttp1, hangUp: reset },
  { how: "closes its HTTP/2 connection", open: openHttp2, hangUp: close },
  { how: "resets its HTTP/2 connection", open: openHttp2, hangUp: reset },
  { how: "cancels its HTTP/2 stream", open: openHttp2, hangUp: cancel },
  { how: "fails its HTTP/2 stream", open: openHttp2, hangUp: fail },
];

describe.each([
  { protocol: "Connect", type: "application/proto", body: Buffer.from([0x10, 1]) },
  { protocol: "gRPC", type: "application/grpc", body: EMPTY_FRAME },
  { protocol: "gRPC-Web", type: "application/grpc-web", body: EMPTY_FRAME },
])("a client of $protocol leaves no stack trace", ({ type, body }) => {
  describe.each(HANG_UPS)("if it $how", ({ open, hangUp }) => {
    it.each(["request", "work", "response"])("during the %s", async (phase) => {
      using printed = jest.spyOn(console, "error").mockImplementation(() => undefined);
      const working = Promise.withResolvers<void>();
      const service = implement(QuerierService, {
        async labelNames(_, { signal }) {
          working.resolve();
          if (phase === "work") await once(signal, "abort");
          return phase === "request" ? {} : { names };
        },
      });
      await using server = await startServer({ services: [service] });
      const socket = connect(server.port, "127.0.0.1");
      const stream = open(socket, { "content-type": type, "x-scope-orgid": "acme", expect: "100-continue" });
      stream.on("error", () => undefined).write(body.subarray(0, 1));
      await once(stream, "continue");
      if (phase !== "request") stream.end(body.subarray(1));
      if (phase === "work") await working.promise;
      if (phase === "response") await once(stream, "response");
      hangUp({ socket, stream });
      // A shutdown would end the call too, so the server must notice the hang-up first.
      while (await isCallOpen(server)) await yieldToEventLoop();
      await server[Symbol.asyncDispose]();
      socket.destroy();
      expect(printed).not.toHaveBeenCalled();
      expect(server.events.filter(({ level }) => level === "error")).toEqual([]);
    });
  });
});

it.each(HANG_UPS)(
  "a request is cancelled and counted as 499 if its client $how",
  async ({ open, hangUp }) => {
    const working = Promise.withResolvers<AbortSignal>();
    const routes: Routes = (app) => {
      app.post(PATH, needs("none"), async (_, reply) => {
        working.resolve(clientSignal(reply));
        await once(reply.raw, "close");
      });
    };
    await using server = await startServer({ routes: [routes] });
    const socket = connect(server.port, "127.0.0.1");
    const stream = open(socket, {});
    stream.on("error", () => undefined).end();
    const signal = await working.promise;
    hangUp({ socket, stream });
    while (await isCallOpen(server)) await yieldToEventLoop();
    socket.destroy();
    expect(signal.aborted).toBe(true);
    expect((await server.registry.expose()).body).toContain('status_code="499"');
  },
);

it("a call that fails in Connect's plugin does not look like a success", async () => {
  using _printed = jest.spyOn(console, "error").mockImplementation(() => undefined);
  using _failure = jest.spyOn(ServerResponse.prototype, "writeHead").mockImplementationOnce(() => {
    throw new Error("a defect");
  });
  await using server = await startServer({
    services: [implement(QuerierService, { labelNames: () => ({}) })],
  });
  const headers = { "content-type": "application/json", "x-scope-orgid": "acme" };
  expect((await fetch(server.baseUrl + PATH, { method: "POST", headers, body: "{}" })).status).toBe(500);
});

async function isCallOpen({ registry }: RunningServer): Promise<boolean> {
  return /inflight_requests\{.*\} 1/u.test((await registry.expose()).body);
}

function openHttp1(socket: Socket, headers: Record<string, string>): Call["stream"] {
  return request(`http://localhost${PATH}`, { method: "POST", headers, createConnection: () => socket });
}

function openHttp2(socket: Socket, headers: Record<string, string>): Call["stream"] {
  return connectHttp2("http://localhost", { createConnection: () => socket })
    .on("error", () => undefined)
    .request({ ":method": "POST", ":path": PATH, ...headers });
}
