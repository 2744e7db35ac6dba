/** These requests need no credentials, and each of them once did lasting harm. */
import { once } from "node:events";
import { request } from "node:http";
import { connect, constants } from "node:http2";
import { connect as connectSocket } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { startServer } from "../../test/support/start-server.ts";

const CHECK = "/grpc.health.v1.Health/Check";

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const [HEADERS, RESET, SETTINGS] = [1, 3, 4];
/** The headers `GET http://a/live` in HPACK (RFC 7541). */
const GET_LIVE = Buffer.from("\u0082\u0086\u0001\u0001a\u0004\u0005/live", "latin1");

/** Node's client would never send a request together with its reset, so we write the frames. */
function frame(type: number, streamId: number, payload: Buffer): Buffer {
  const flags = type === HEADERS ? constants.NGHTTP2_FLAG_END_HEADERS | constants.NGHTTP2_FLAG_END_STREAM : 0;
  return Buffer.concat([Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, streamId]), payload]);
}

describe("a hostile client", () => {
  it.each([
    { ":method": "POST", ":path": "/nowhere" },
    { ":method": "POST", ":path": "/%zz" },
    { ":method": "GET", ":path": "/live" },
    { ":method": "POST", ":path": "/live", origin: "http://other.example" },
    { ":method": "POST", ":path": CHECK, "content-type": "application/proto", "content-encoding": "x" },
    { ":method": "POST", ":path": CHECK, "content-type": "application/grpc", "grpc-encoding": "x" },
    { ":method": "POST", ":path": CHECK, "content-type": "application/grpc" },
  ])("cannot park a body behind a response that it doesn't accept: %j", async (headers) => {
    await using server = await startServer({ settings: { gracefulShutdownTimeoutMs: 0 } });
    const session = connect(server.baseUrl, { settings: { initialWindowSize: 0 } });
    const stream = session.request(headers, { endStream: false }).on("error", () => undefined);
    // This is more than the stream's window, so it is sent only if the server discards it.
    const error = await new Promise((resolve) => stream.write(Buffer.alloc(6 << 20), resolve));
    session.destroy();
    expect(error).toBeFalsy();
  });

  it("cannot leave requests in flight by resetting them", async () => {
    await using server = await startServer();
    const ids = Array.from({ length: 80 }, (_, i) => 2 * i + 1);
    const socket = connectSocket(server.port, "127.0.0.1").on("error", () => undefined);
    socket.write(
      Buffer.concat([
        PREFACE,
        frame(SETTINGS, 0, Buffer.alloc(0)),
        ...ids.map((id) => frame(HEADERS, id, GET_LIVE)),
        ...ids.map((id) => frame(RESET, id, Buffer.from([0, 0, 0, constants.NGHTTP2_CANCEL]))),
      ]),
    );
    await once(socket, "data");
    await (await fetch(`${server.baseUrl}/live`)).text();
    socket.destroy();
    await server[Symbol.asyncDispose]();
    expect(
      await server.registry.sums({ live: { name: "inflight_requests", labels: { route: "live" } } }),
    ).toEqual({ live: 0 });
  });

  it.each([constants.NGHTTP2_CANCEL, constants.NGHTTP2_NO_ERROR])(
    "cannot crash the process by resetting a request that expects 100 Continue, with code %i",
    async (code) => {
      await using server = await startServer();
      const expectation = Buffer.from("\u0000\u0006expect\u000c100-continue", "latin1");
      const socket = connectSocket(server.port, "127.0.0.1").on("error", () => undefined);
      socket.write(
        Buffer.concat([
          PREFACE,
          frame(SETTINGS, 0, Buffer.alloc(0)),
          frame(HEADERS, 1, Buffer.concat([GET_LIVE, expectation])),
          frame(RESET, 1, Buffer.from([0, 0, 0, code])),
        ]),
      );
      await once(socket, "data");
      socket.destroy();
      const session = connect(server.baseUrl);
      const stream = session.request({ ":path": "/live", expect: "100-continue" });
      const [, [headers]] = await Promise.all([once(stream, "continue"), once(stream, "response")]);
      session.destroy();
      expect(headers[":status"]).toBe(200);
    },
  );

  it("cannot get a host into the log", async () => {
    await using server = await startServer();
    const headers = { host: "x component=audit", "content-type": "application/grpc-web" };
    const sent = request(server.baseUrl + CHECK, { method: "POST", headers }).end(new Uint8Array(5));
    const [response] = await once(sent, "response");
    expect(response.resume().statusCode).toBe(400);
  });

  it("cannot count other requests by their IDs", async () => {
    await using server = await startServer();
    const init = {
      method: "POST",
      headers: { origin: server.baseUrl, "content-type": "application/json" },
      body: "{}",
    };
    const idOf = async (): Promise<number> =>
      parseInt((await fetch(server.baseUrl + CHECK, init)).headers.get("x-request-id")!, 36);
    expect(Math.abs((await idOf()) - (await idOf()))).toBeGreaterThan(100);
  });
});
