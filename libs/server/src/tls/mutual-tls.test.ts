import { join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";

import { Code } from "@hearth/errors";
import { QueryBackendService } from "@hearth/proto/hearth/query/v1";
import { type ClientTls, implement, undiciTransport } from "@hearth/rpc";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { mutualTls, readTlsFiles, serverTls } from "../index.ts";
import { CA_PATH, NODE } from "../../test/support/certificates.ts";
import { startServer } from "../../test/support/start-server.ts";

const SELF = join(import.meta.dirname, "..", "..", "..", "rpc", "test", "certificates", "self");
const tls = await readTlsFiles(
  { caPath: `${SELF}.crt`, certPath: `${SELF}.crt`, keyPath: `${SELF}.key` },
  "-tls",
);

const LIMITS = { maxConnections: 1, connectTimeoutMs: 60_000, defaultTimeoutMs: 60_000, readMaxBytes: 1_000 };
const clock = new ManualClock();
const services = [implement(QueryBackendService, { invoke: () => ({}) })];

function listen(invoke = async () => ({}), gracefulShutdownTimeoutMs = 60_000) {
  const settings = { tls: serverTls(tls), gracefulShutdownTimeoutMs, maxCallMs: 60_000 };
  return startServer({
    services: [implement(QueryBackendService, { invoke })],
    settings,
    isInternal: true,
  });
}

async function call(port: number, changes: Partial<ClientTls> = {}, tenant = "acme"): Promise<Code | "ok"> {
  await using transport = undiciTransport({
    ...LIMITS,
    origin: `https://127.0.0.1:${port}`,
    tls: { ...tls, ...changes },
  });
  return await createClient(QueryBackendService, transport)
    .invoke({ tenants: [tenant] })
    .then(
      () => "ok" as const,
      ({ code }: { code: Code }) => code,
    );
}

describe("an internal listener with mutual TLS", () => {
  it.each([
    { serverName: "localhost", tenant: "acme", want: "ok" },
    { serverName: "other.example.com", tenant: "acme", want: Code.Unavailable },
    { serverName: "localhost", tenant: "../acme", want: Code.InvalidArgument },
  ])("is called as $serverName for $tenant: $want", async ({ serverName, tenant, want }) => {
    await using server = await listen();
    expect(await call(server.port, { serverName }, tenant)).toBe(want);
  });

  it.each([
    { server: "old", caller: "new" },
    { server: "new", caller: "old" },
  ] as const)("trusts both authorities of a bundle, with the $server certificate", async (sides) => {
    const other = join(
      import.meta.dirname,
      "..",
      "..",
      "..",
      "raft-node",
      "test",
      "transport",
      "certificates",
    );
    const paths = { caPath: `${other}/ca.crt`, certPath: `${other}/node.crt`, keyPath: `${other}/node.key` };
    const files = { old: tls, new: await readTlsFiles(paths, "-tls") };
    const ca = Buffer.concat([files.old.ca, files.new.ca]);
    await using server = await startServer({
      services: [implement(QueryBackendService, { invoke: async () => ({}) })],
      settings: { tls: serverTls({ ...files[sides.server], ca }) },
      isInternal: true,
    });
    expect(await call(server.port, { ...files[sides.caller], ca })).toBe("ok");
  });

  it.each([
    { allowedNames: ["other", "LocalHost"], want: "ok" },
    { allowedNames: ["127.0.0.1"], want: "ok" },
    { allowedNames: ["hearth-cluster", "127.0.0.2", "host", "*.localhost"], want: Code.Unavailable },
    { allowedNames: ["rpc test"], want: Code.Unavailable },
  ])("returns $want to localhost if it allows $allowedNames", async ({ allowedNames, want }) => {
    const { logger, events } = memoryLogger();
    const own = mutualTls({ current: tls }, { allowedNames, flag: "-names" }, { clock, logger });
    await using server = await startServer({ services, settings: { tls: serverTls(own) }, isInternal: true });
    expect(await call(server.port)).toBe(want);
    expect(events).toHaveLength(want === "ok" ? 0 : 1);
  });

  it("and its callers use reloaded certificates for new connections", async () => {
    const files = { current: tls };
    const own = mutualTls(files, { allowedNames: ["localhost"], flag: "" }, { clock, ...memoryLogger() });
    await using server = await startServer({ services, settings: { tls: serverTls(own) }, isInternal: true });
    const origin = `https://127.0.0.1:${server.port}`;
    await using older = undiciTransport({ ...LIMITS, origin, tls: own });
    expect(await call(server.port)).toBe("ok");
    files.current = await readTlsFiles({ caPath: CA_PATH, ...NODE }, "-tls");
    expect(await call(server.port)).toBe(Code.Unavailable);
    await createClient(QueryBackendService, older).invoke({ tenants: ["acme"] });
  });

  it("is not closed until its calls have ended, and aborts them at its time limit", async () => {
    const entered = Promise.withResolvers<void>();
    const server = await listen(() => {
      entered.resolve();
      return new Promise(() => {});
    }, 10);
    const outcome = call(server.port);
    await entered.promise;
    await server[Symbol.asyncDispose]();
    expect(await outcome).toBe(Code.Unavailable);
  });
});
