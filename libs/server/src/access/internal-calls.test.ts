import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";

import { Code, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { InternalToken, Secrets } from "@hearth/auth";
import { testAuth, testToken } from "@hearth/auth/testing";
import { Health } from "@hearth/proto/grpc/health/v1";
import { SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";
import { http2Transport, implement, INTERNAL_TOKEN_HEADER, undiciTransport } from "@hearth/rpc";
import { defaultPoolSettings } from "@hearth/rpc/clients";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { type RunningServer, startServer } from "../../test/support/start-server.ts";
import { readTlsFiles, serverTls } from "../index.ts";

const PUSH = "/hearth.segmentwriter.v1.SegmentWriterService/Push";
const services = [implement(SegmentWriterService, { push: () => ({}) })];

/** Stands for a process whose secret file has these lines. */
function processWith(lines: readonly string[], isRequired = true) {
  const secrets = lines.length > 0 ? { current: new Secrets(lines) } : undefined;
  const { logger, events } = memoryLogger();
  const deps = { clock: new ManualClock(), registry: new MetricRegistry() };
  const token = new InternalToken({ ...deps, secrets, isRequired, logger });
  const reload = (next: readonly string[]): void => {
    secrets!.current = new Secrets(next);
    token.applyChanges();
  };
  return { ...deps, token, events, reload };
}

const listen = (internalToken: InternalToken): Promise<RunningServer> =>
  startServer({ services, isInternal: true, internalToken, settings: { gracefulShutdownTimeoutMs: 10 } });

const outcomeOf = (call: Promise<unknown>): Promise<Code | "ok"> =>
  call.then(
    () => "ok",
    ({ code }: { code: Code }) => code,
  );

describe.each([undiciTransport, http2Transport])("%p", (connect) => {
  it.each([
    { step: "the secret has reached the server only", server: ["a"], caller: [], isRequired: false },
    { step: "the secret has reached the caller only", server: [], caller: ["a"], isRequired: false },
    { step: "a secret was appended at the server", server: ["a", "b"], caller: ["a"] },
    { step: "the caller has moved it to the top", server: ["a", "b"], caller: ["b", "a"] },
    { step: "the caller has yet to move it", server: ["b", "a"], caller: ["a", "b"] },
    { step: "the server has removed the old one", server: ["b"], caller: ["b", "a"] },
  ])("is admitted when $step", async ({ server, caller, isRequired }) => {
    await using port = await listen(processWith(server, isRequired).token);
    const { token } = processWith(caller);
    await using transport = connect({ ...defaultPoolSettings, origin: port.baseUrl, token });
    expect(await outcomeOf(createClient(SegmentWriterService, transport).push({}))).toBe("ok");
  });

  it.each([[[]], [["b"]], [["b", "a"]]])(
    "reports a rejection as unavailable, which both sides count, if it has the secrets %j",
    async (lines) => {
      const [server, caller] = [processWith(["a"]), processWith(lines)];
      await using port = await listen(server.token);
      await using transport = connect({ ...defaultPoolSettings, origin: port.baseUrl, token: caller.token });
      for (let n = 0; n < 5; n++) {
        await expect(createClient(SegmentWriterService, transport).push({})).rejects.toMatchObject({
          code: Code.Unavailable,
          message: expect.stringContaining("the same -auth.secret-file"),
        });
      }
      for (const [direction, side] of Object.entries({ incoming: server, outgoing: caller })) {
        expect((await side.registry.expose()).body).toContain(`rejections_total{direction="${direction}"} 5`);
        expect(side.events).toHaveLength(3);
        expect(side.token.recentProblem).toContain("-auth.secret-file");
        await side.clock.advance(10_000);
        expect(side.token.recentProblem).toBeUndefined();
      }
    },
  );
});

describe("an internal port", () => {
  const { token } = processWith(["a"]);
  const valid = token.current!;
  let port: RunningServer;
  beforeAll(async () => void (port = await listen(token)));
  afterAll(async () => await port[Symbol.asyncDispose]());

  it.each([
    { path: PUSH, type: "application/proto" },
    { path: PUSH, type: "application/json" },
    { path: "/grpc.health.v1.Health/Watch", type: "application/connect+proto" },
    { path: "/metrics", type: "text/plain" },
    { path: "/unknown", type: "text/plain" },
  ])("rejects $path as $type before the body has arrived", async ({ path, type }) => {
    const headers = { "content-type": type, "content-length": 100 };
    const sent = request(port.baseUrl + path, { method: "POST", headers });
    sent.flushHeaders();
    const [{ statusCode }] = await once(sent, "response");
    sent.destroy();
    expect(statusCode).toBe(401);
  });

  const sessionKey = new Secrets(["a"]).keysFor("session cookie")[0]!.toString("hex");
  it.each([
    { name: "the token", sent: valid, want: "ok" },
    { name: "nothing", sent: "", want: Code.Unauthenticated },
    { name: "the start of the token", sent: valid.slice(0, -2), want: Code.Unauthenticated },
    { name: "the token with a suffix", sent: `${valid}x`, want: Code.Unauthenticated },
    { name: "the key for sessions", sent: sessionKey, want: Code.Unauthenticated },
    { name: "a client's token", sent: testToken("ops"), want: Code.Unauthenticated },
  ])("responds to $name with $want, over Connect and gRPC", async ({ sent, want }) => {
    const options = { baseUrl: port.baseUrl, idleConnectionTimeoutMs: 1 };
    const headers = { [INTERNAL_TOKEN_HEADER]: sent, authorization: `Bearer ${sent}` };
    for (const transport of [
      createConnectTransport({ ...options, httpVersion: "2" }),
      createGrpcTransport(options),
    ])
      expect(await outcomeOf(createClient(SegmentWriterService, transport).push({}, { headers }))).toBe(want);
  });

  it("ends only the streams whose secret was removed", async () => {
    const server = processWith(["a", "b"]);
    await using own = await listen(server.token);
    const watch = async (secret: string) => {
      const settings = { ...defaultPoolSettings, origin: own.baseUrl, token: processWith([secret]).token };
      const transport = opened.use(http2Transport(settings));
      const stream = createClient(Health, transport).watch({})[Symbol.asyncIterator]();
      await stream.next();
      return stream;
    };
    await using opened = new AsyncDisposableStack();
    const [removed, kept] = [await watch("a"), await watch("b")];
    server.reload(["b"]);
    own.health.set(true);
    expect(await outcomeOf(removed.next())).not.toBe("ok");
    expect(await kept.next()).toMatchObject({ done: false });
  });

  it.each([
    { own: ["a"], sent: [], want: Code.Unavailable },
    { own: ["a"], sent: ["a"], want: "ok" },
    { own: [], sent: [], want: "ok" },
  ])("with mutual TLS and the secrets $own, returns $want for $sent", async ({ own, sent, want }) => {
    const self = join(import.meta.dirname, "..", "..", "..", "rpc", "test", "certificates", "self");
    const paths = { caPath: `${self}.crt`, certPath: `${self}.crt`, keyPath: `${self}.key` };
    const tls = await readTlsFiles(paths, "-tls");
    const settings = { tls: serverTls(tls) };
    // Whether there is a token file makes no difference.
    const internalToken = processWith(own, own.length === 0).token;
    await using port = await startServer({ services, isInternal: true, internalToken, settings });
    const to = { origin: `https://127.0.0.1:${port.port}`, tls, token: processWith(sent).token };
    await using transport = undiciTransport({ ...defaultPoolSettings, ...to });
    expect(await outcomeOf(createClient(SegmentWriterService, transport).push({}))).toBe(want);
  });

  it("has a token that is worthless on the port for clients", async () => {
    const { auth } = testAuth(
      { tokens: { ops: { tenants: "all", roles: ["operate"] } } },
      { clock: systemClock },
    );
    await using own = await startServer({ auth });
    for (const headers of [{ [INTERNAL_TOKEN_HEADER]: valid }, { authorization: `Bearer ${valid}` }])
      expect((await fetch(`${own.baseUrl}/metrics`, { headers })).status).toBe(401);
  });
});
