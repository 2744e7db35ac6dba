import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { InternalToken, Secrets } from "@hearth/auth";
import { testAuth, testToken } from "@hearth/auth/testing";
import { INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";

import { type Eviction, OpenConnections } from "./open-connections.ts";
import { UNAUTHENTICATED } from "../access/callers.ts";
import { needs, readTlsFiles, type Routes, serverTls } from "../index.ts";
import { type StartOptions, startServer } from "../../test/support/start-server.ts";

const CAPACITY = { maxConnections: 16, maxConnectionBytes: 2 ** 21 };
const SELF = join(import.meta.dirname, "..", "..", "..", "rpc", "test", "certificates", "self");
const tls = await readTlsFiles(
  { caPath: `${SELF}.crt`, certPath: `${SELF}.crt`, keyPath: `${SELF}.key` },
  "",
);

const { auth } = testAuth(
  { tokens: { red: { tenants: ["red"], roles: ["write"] }, blue: { tenants: ["blue"], roles: ["write"] } } },
  { clock: systemClock },
);
const internalToken = new InternalToken({
  secrets: { current: new Secrets(["a"]) },
  isRequired: true,
  clock: systemClock,
  registry: new MetricRegistry(),
  logger: noopLogger,
});
const bearer = (name: string) => ({ authorization: `Bearer ${testToken(name)}` });

async function start(options: StartOptions) {
  const evictions: Eviction[] = [];
  const connections = new OpenConnections(CAPACITY, (cut) => evictions.push(cut));
  const settings = { gracefulShutdownTimeoutMs: 0, ...options.settings };
  return Object.assign(await startServer({ ...options, settings, connections }), { evictions, connections });
}

/** Sends requests whose responses can never be sent, and waits until each is handled or cut. */
async function holdStreams(url: string, count: number, headers: object): Promise<ClientHttp2Session> {
  const session = connectHttp2(url, {
    ...tls,
    rejectUnauthorized: false,
    settings: { initialWindowSize: 0 },
  });
  session.on("error", () => undefined);
  const streams = Array.from({ length: count }, () => session.request({ ":path": "/live", ...headers }));
  await Promise.all(
    streams.map(
      (stream) =>
        new Promise((settle) => stream.on("response", settle).on("close", settle).on("error", settle)),
    ),
  );
  return session;
}

/** Returns the status of a request, and whether its connection had been open before. */
async function ask(url: string, agent: Agent, headers: object): Promise<[number | undefined, boolean]> {
  const request = get(`${url}/live`, { agent, headers: { ...headers } });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  await once(response.resume(), "end");
  return [response.statusCode, request.reusedSocket];
}

describe.each([
  { flood: "connections", connectionCount: 20, streamCount: 1 },
  { flood: "streams", connectionCount: 2, streamCount: 100 },
])("a flood of $flood with unread responses", ({ connectionCount, streamCount }) => {
  const peer = { [INTERNAL_TOKEN_HEADER]: internalToken.current };
  it.each([
    { from: "an unauthenticated client", options: { auth }, hostile: {}, loser: UNAUTHENTICATED },
    {
      from: "a wrong token",
      options: { auth },
      hostile: { ...bearer("x"), ":path": "/metrics" },
      loser: UNAUTHENTICATED,
    },
    { from: "a tenant", options: { auth }, hostile: bearer("red"), loser: "red" },
    {
      from: "a caller without a tenant",
      options: {},
      hostile: {},
      honest: { "x-scope-orgid": "a" },
      loser: UNAUTHENTICATED,
    },
    {
      from: "an unauthenticated client on an internal port",
      options: { isInternal: true, internalToken },
      hostile: {},
      honest: peer,
      loser: UNAUTHENTICATED,
    },
  ])("from $from hurts nobody else", async ({ options, hostile, honest = bearer("blue"), loser }) => {
    await using server = await start(options);
    const agent = new Agent({ keepAlive: true });
    await ask(server.baseUrl, agent, honest);
    for (let i = 0; i < connectionCount; i++) await holdStreams(server.baseUrl, streamCount, hostile);
    expect(new Set(server.evictions.map(({ fairnessKey }) => fairnessKey))).toEqual(new Set([loser]));
    expect(await ask(server.baseUrl, new Agent(), honest)).toEqual([200, false]);
    expect(await ask(server.baseUrl, agent, honest)).toEqual([200, true]);
  });
});

it("closes an unauthenticated client's encrypted connection that has too many streams", async () => {
  await using server = await start({ auth, settings: { tls: serverTls(tls) } });
  const session = await holdStreams(`https://localhost:${server.port}`, 100, {});
  if (!session.destroyed) await new Promise((resolve) => session.once("close", resolve));
  expect(server.evictions).toEqual([{ fairnessKey: UNAUTHENTICATED, limit: "memory" }]);
});

it("counts headers, which HTTP/2 can repeat for one byte each", async () => {
  await using server = await start({ auth });
  await holdStreams(server.baseUrl, 15, { "x-padding": "x".repeat(15_000) });
  expect(server.evictions).toEqual([{ fairnessKey: UNAUTHENTICATED, limit: "memory" }]);
});

it("counts the buffers of pipelined requests that wait", async () => {
  const routes: Routes[] = [
    (app) => void app.get("/never", needs("none"), () => new Promise(() => undefined)),
  ];
  await using server = await start({ auth, routes });
  const sockets = Array.from({ length: 4 }, () =>
    connect(server.port, "127.0.0.1").on("error", () => undefined),
  );
  for (const socket of sockets) socket.resume().write("GET /never HTTP/1.1\r\nhost: a\r\n\r\n".repeat(2));
  await new Promise((resolve) => sockets.map((socket) => socket.once("close", resolve)));
  expect(server.evictions[0]).toEqual({ fairnessKey: UNAUTHENTICATED, limit: "memory" });
});

it("shares one limit among ports, and counts unfinished handshakes", async () => {
  await using first = await start({ auth, settings: { tls: serverTls(tls) } });
  await using second = await startServer({
    connections: first.connections,
    settings: { gracefulShutdownTimeoutMs: 0 },
  });
  const stalled = connect(first.port, "127.0.0.1").on("error", () => undefined);
  await once(stalled.resume(), "connect");
  while (!stalled.destroyed) {
    const silent = connect(second.port, "127.0.0.1").on("error", () => undefined);
    await once(silent.resume(), "connect");
  }
  expect(first.evictions.length).toBeGreaterThan(0);
});
