import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { InternalToken, Secrets } from "@hearth/auth";
import { testAuth, testToken } from "@hearth/auth/testing";
import { INTERNAL_TOKEN_HEADER } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";

import { OpenConnections } from "./open-connections.ts";
import { needs, readTlsFiles, type Routes, serverTls } from "../index.ts";
import { type StartOptions, startServer } from "../../test/support/start-server.ts";

const MAX_CONNECTIONS = 16;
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
  const cut = { count: 0 };
  const connections = new OpenConnections(MAX_CONNECTIONS, () => cut.count++);
  const settings = { gracefulShutdownTimeoutMs: 0, maxRequestMemoryBytes: 4 << 20, ...options.settings };
  return Object.assign(await startServer({ ...options, settings, connections }), { cut, connections });
}

/** Sends requests whose responses can never be sent, and returns how many the server has taken. */
async function holdStreams(url: string, count: number, headers: object): Promise<number> {
  const session = connectHttp2(url, {
    ...tls,
    rejectUnauthorized: false,
    settings: { initialWindowSize: 0 },
  });
  session.on("error", () => undefined);
  const streams = Array.from({ length: count }, () => session.request({ ":path": "/live", ...headers }));
  const outcomes = streams.map(
    (stream) =>
      new Promise((settle) => {
        stream.on("response", () => settle(true)).on("error", () => undefined);
        stream.on("close", () => settle(false));
      }),
  );
  return (await Promise.all(outcomes)).filter(Boolean).length;
}

async function statusOf(url: string, headers: object): Promise<number | undefined> {
  const request = get(url, { agent: false, headers: { ...headers } });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  await once(response.resume(), "end");
  return response.statusCode;
}

const routes: Routes[] = [(app) => void app.get("/work", needs("write"), () => "done")];
const peer = { [INTERNAL_TOKEN_HEADER]: internalToken.current };

describe.each([
  { from: "an unauthenticated client", options: { auth }, hostile: {} },
  { from: "a wrong token", options: { auth }, hostile: { ...bearer("x"), ":path": "/metrics" } },
  { from: "a path that cannot be decoded", options: { auth }, hostile: { ":path": "/%zz" } },
  { from: "a tenant", options: { auth }, hostile: { ...bearer("red"), ":path": "/work" } },
  { from: "a caller without a tenant", options: {}, hostile: {}, honest: { "x-scope-orgid": "a" } },
  {
    from: "a stranger on an internal port",
    options: { isInternal: true, internalToken },
    hostile: {},
    honest: peer,
  },
])("unread responses for $from", ({ options, hostile, honest = bearer("blue") }) => {
  it("protect no connection", async () => {
    await using server = await start({ ...options, routes });
    for (let i = 0; i < MAX_CONNECTIONS + 4; i++) await holdStreams(server.baseUrl, 1, hostile);
    expect(server.cut.count).toBe(4);
    expect(await statusOf(`${server.baseUrl}/work`, honest)).toBe(200);
  });

  it("are limited, and hurt nobody else", async () => {
    await using server = await start({ ...options, routes });
    for (let i = 0; i < 2; i++) await holdStreams(server.baseUrl, 100, hostile);
    expect(await holdStreams(server.baseUrl, 100, hostile)).toBe(0);
    expect(await statusOf(`${server.baseUrl}/work`, honest)).toBe(200);
  });
});

it("answers a probe while strangers hold all that they may", async () => {
  await using server = await start({ auth });
  expect(await holdStreams(server.baseUrl, 100, {})).toBeLessThan(100);
  expect(await statusOf(`${server.baseUrl}/live`, {})).toBe(200);
});

it("counts headers, which HTTP/2 can repeat for one byte each", async () => {
  await using server = await start({ auth });
  const plainCount = await holdStreams(server.baseUrl, 100, bearer("blue"));
  const paddedCount = await holdStreams(server.baseUrl, 100, { "x-padding": "x".repeat(15_000) });
  expect(paddedCount).toBeLessThan(0.75 * plainCount);
});

it("keeps the oldest connection while it waits for the server", async () => {
  const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const slow: Routes = (app) => void app.get("/slow", needs("none"), () => (asked.resolve(), answer.promise));
  await using server = await start({ routes: [slow] });
  const status = statusOf(`${server.baseUrl}/slow`, {});
  await asked.promise;
  for (let i = 0; i < 2 * MAX_CONNECTIONS; i++) await holdStreams(server.baseUrl, 1, {});
  answer.resolve("late");
  expect(await status).toBe(200);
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
  expect(first.cut.count).toBeGreaterThan(0);
});
