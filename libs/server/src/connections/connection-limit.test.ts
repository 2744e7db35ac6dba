import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { defaultLimits } from "../index.ts";
import { type RunningServer, startServer } from "../../test/support/start-server.ts";

const MAX_CONNECTIONS = 3;

const start = (): Promise<RunningServer> =>
  startServer({ settings: { limits: { ...defaultLimits, maxConnections: MAX_CONNECTIONS } } });

/** Opens a connection and leaves the server waiting for more data on it. */
type Open = (server: RunningServer) => Promise<{ readonly closed: Promise<unknown> }>;

const opened: readonly { readonly name: string; readonly open: Open }[] = [
  {
    name: "silent connections",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      await once(socket, "connect");
      return { closed: once(socket.resume(), "close") };
    },
  },
  {
    name: "connections with an incomplete request",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      await new Promise((resolve) => socket.write("GET /live HTTP/1.1\r\nHost", resolve));
      return { closed: once(socket.resume(), "close") };
    },
  },
  {
    name: "idle HTTP/1.1 connections",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      socket.write("GET /live HTTP/1.1\r\nHost: x\r\n\r\n");
      await once(socket, "data");
      return { closed: once(socket, "close") };
    },
  },
  {
    name: "idle HTTP/2 connections",
    async open({ baseUrl }) {
      const session = connectHttp2(baseUrl).on("error", () => undefined);
      await once(session, "remoteSettings");
      return { closed: once(session, "close") };
    },
  },
];

describe("a listener at its connection limit", () => {
  it.each(opened)("closes $name for new ones", async ({ open }) => {
    await using server = await start();
    const first = await open(server);
    for (let count = 1; count < MAX_CONNECTIONS; count++) await open(server);
    const response = await fetch(`${server.baseUrl}/live`);
    expect(response.status).toBe(200);
    await first.closed;
  });

  it("counts the closed connections, and logs a warning once a minute", async () => {
    await using server = await start();
    for (let count = 0; count < MAX_CONNECTIONS + 2; count++) await opened[2]!.open(server);
    const metrics = await server.registry.expose();
    expect(metrics.body).toContain('pyroscope_connections_cut_total{limit="count",authenticated="false"} 2');
    expect(server.events.map(({ message }) => message)).toEqual([
      expect.stringContaining("too many connections"),
    ]);
  });
});
