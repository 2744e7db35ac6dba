import { once } from "node:events";
import { connect as connectHttp2, constants } from "node:http2";
import { connect as connectTcp, type AddressInfo } from "node:net";
import type { Duplex } from "node:stream";

import { ConnectError, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import type { FastifyInstance } from "fastify";

import { QuerierService } from "@hearth/proto/querier/v1";
import { implement } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";

import { OpenConnections } from "../src/connections/open-connections.ts";
import { defaultLimits, needs, replaceReadTimeout } from "../src/index.ts";
import { DualProtocolServer } from "../src/connections/dual-protocol-server.ts";
import { startServer } from "./support/start-server.ts";

const headers = { "x-scope-orgid": "acme" };
const POST = {
  ":method": "POST",
  ":path": "/querier.v1.QuerierService/LabelNames",
  "content-type": "application/proto",
  ...headers,
};

/** Creates a service whose handler blocks until the test calls `release`. */
function gate() {
  const entered = Promise.withResolvers<void>();
  const released = Promise.withResolvers<void>();
  const service = implement(QuerierService, {
    async labelNames() {
      entered.resolve();
      await released.promise;
      return { names: ["x".repeat(2 << 20)] };
    },
  });
  return { services: [service], entered: entered.promise, release: released.resolve };
}

describe("closing the server", () => {
  it("completes a pending HTTP/1.1 request, and then closes the connection", async () => {
    const { services, entered, release } = gate();
    const server = await startServer({ services });
    const call = fetch(`${server.baseUrl}/querier.v1.QuerierService/LabelNames`, {
      method: "POST",
      headers: { ...headers, "content-type": "application/json" },
      body: "{}",
    }).then((response) => response.text());
    await entered;
    const closed = server[Symbol.asyncDispose]();
    release();
    expect((await call).length).toBeGreaterThan(2 << 20);
    await closed;
    await expect(fetch(`${server.baseUrl}/ready`)).rejects.toThrow("fetch failed");
  });

  it("completes a pending HTTP/2 request, and sends GOAWAY", async () => {
    const { services, entered, release } = gate();
    const server = await startServer({ services });
    const idle = connectHttp2(server.baseUrl);
    await once(idle, "remoteSettings");
    const goAway = once(idle, "goaway");
    const client = createClient(QuerierService, createGrpcTransport({ baseUrl: server.baseUrl }));
    const call = client.labelNames({}, { headers });
    await entered;
    const closed = server[Symbol.asyncDispose]();
    await goAway;
    release();
    expect((await call).names).toHaveLength(1);
    await closed;
  });

  it("closes idle and silent connections immediately", async () => {
    const server = await startServer();
    const silent = connectTcp(server.port, "127.0.0.1");
    await once(silent, "connect");
    const idle = await fetch(`${server.baseUrl}/ready`);
    await idle.text();
    const cut = once(silent.resume(), "close");
    await server[Symbol.asyncDispose]();
    await cut;
    expect(silent.destroyed).toBe(true);
  });

  it("does not wait for a client that has sent only a part of its headers", async () => {
    const server = await startServer({ settings: { gracefulShutdownTimeoutMs: 3_600_000 } });
    const partial = connectTcp(server.port, "127.0.0.1");
    await new Promise((resolve) => partial.write("GET /ready HTTP/1.1\r\nHo", resolve));
    // By the time that this request has completed, the server has read the other one's bytes.
    await (await fetch(`${server.baseUrl}/ready`)).text();
    const cut = once(partial.resume(), "close");
    await server[Symbol.asyncDispose]();
    await cut;
    expect(partial.bytesRead).toBe(0);
  }, 10_000);

  it("aborts requests that do not finish in time", async () => {
    const { services, entered } = gate();
    const server = await startServer({ services, settings: { gracefulShutdownTimeoutMs: 50 } });
    const client = createClient(QuerierService, createGrpcTransport({ baseUrl: server.baseUrl }));
    const outcome = client.labelNames({}, { headers }).catch((error: unknown) => error);
    await entered;
    await server[Symbol.asyncDispose]();
    expect(await outcome).toBeInstanceOf(ConnectError);
  });

  it("may be done twice", async () => {
    const server = await startServer();
    await server[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
    expect(server.events).toEqual([]);
  });
});

describe("slow clients", () => {
  it("are disconnected if their protocol cannot be determined", async () => {
    const limits = { ...defaultLimits, headersTimeoutMs: 50 };
    await using server = await startServer({ settings: { limits } });
    const socket = connectTcp(server.port, "127.0.0.1");
    socket.write("PRI * HT");
    await once(socket.resume(), "close");
    expect(socket.bytesRead).toBe(0);
  });

  it("lose their stream if they stop in the middle of a body", async () => {
    const limits = { ...defaultLimits, requestTimeoutMs: 50 };
    await using server = await startServer({ ...gate(), settings: { limits } });
    const session = connectHttp2(server.baseUrl);
    const stream = session.request(POST);
    stream.on("error", () => undefined).write("x");
    await once(stream, "close");
    expect(stream.rstCode).not.toBe(0);
    session.close();
  });

  it("lose their stream if they send a body too slowly", async () => {
    const limits = { ...defaultLimits, requestTimeoutMs: 500 };
    await using server = await startServer({ ...gate(), settings: { limits } });
    const session = connectHttp2(server.baseUrl);
    const stream = session.request(POST).on("error", () => undefined);
    const closed = once(stream, "close");
    while (!stream.destroyed) {
      stream.write("x");
      await new Promise((resolve) => setImmediate(resolve));
    }
    await closed;
    expect(stream.rstCode).toBe(constants.NGHTTP2_CANCEL);
    session.close();
  });

  it("cannot hold up a shutdown by keeping their side of the connection open", async () => {
    const server = await startServer({ settings: { gracefulShutdownTimeoutMs: 10 } });
    const socket = connectTcp({ port: server.port, host: "127.0.0.1", allowHalfOpen: true });
    socket.on("error", () => undefined).write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    await once(socket, "data");
    await expect(server[Symbol.asyncDispose]()).resolves.toBeUndefined();
    socket.destroy();
  });

  it("lose their stream if they do not read the response", async () => {
    const limits = { ...defaultLimits, stallTimeoutMs: 50 };
    await using server = await startServer({ settings: { limits } });
    const session = connectHttp2(server.baseUrl, { settings: { initialWindowSize: 0 } });
    const stream = session.request({ ":path": "/live" }).on("error", () => undefined);
    await once(stream, "close");
    expect(stream.rstCode).not.toBe(0);
    session.close();
  });
});

describe("a request with its own read timeout", () => {
  const viaHttp1 = (port: number, path: string) => {
    const socket = connectTcp(port, "127.0.0.1");
    socket.write(`POST ${path} HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n`);
    return socket;
  };
  const viaHttp2 = (port: number, path: string) =>
    connectHttp2(`http://127.0.0.1:${port}`)
      .on("error", () => undefined)
      .request({ ...POST, ":path": path });

  it.each([
    { name: "HTTP/1.1", send: viaHttp1 },
    { name: "HTTP/2", send: viaHttp2 },
  ])("outlasts a later request, until its own limit: $name", async ({ send }) => {
    const server: DualProtocolServer = new DualProtocolServer(
      { ...defaultLimits, requestTimeoutMs: 20 },
      new OpenConnections(2),
      (request) => server.emit("handled", request),
    );
    Object.assign(server, { connectionsCheckingInterval: 10, headersTimeout: 0, requestTimeout: 0 });
    const limit = Promise.withResolvers<void>();
    const clock = { ...systemClock, sleep: () => limit.promise };
    server.once("handled", (request) => replaceReadTimeout(request, 1, clock));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const untilCut = (path: string) =>
      new Promise((resolve) => {
        const client: Duplex = send((server.address() as AddressInfo).port, path);
        client
          .on("error", () => undefined)
          .on("close", resolve)
          .resume();
      });
    const ownIsCut = untilCut("/own");
    const [{ socket }] = (await once(server, "handled")) as [{ socket: Duplex }];
    // Set the timeout only now. On a busy machine, it could otherwise expire before the first
    // request has been parsed.
    server.requestTimeout = 20;
    await untilCut("/ordinary");
    expect(socket.destroyed).toBe(false);
    limit.resolve();
    await ownIsCut;
    server.close().closeAllConnections();
  });
});

describe("a silent HTTP/1.1 connection", () => {
  const settings = { limits: { ...defaultLimits, stallTimeoutMs: 250 } };

  it("stays open while the server works on the response, but not once the response has stalled", async () => {
    const routes = (app: FastifyInstance): void =>
      void app.get("/slow", needs("none"), async ({ raw }, reply) => {
        reply.hijack();
        await once(raw.socket, "timeout");
        reply.raw.write("begun");
      });
    await using server = await startServer({ settings, routes: [routes] });
    const response = await fetch(`${server.baseUrl}/slow`);
    expect(response.status).toBe(200);
    await expect(response.text()).rejects.toThrow("terminated");
  });
});
