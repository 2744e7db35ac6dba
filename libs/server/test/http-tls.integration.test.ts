import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type ConnectionOptions } from "node:tls";

import { createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { afterAll, describe, expect, it } from "@jest/globals";

import { defaultsOf } from "@hearth/config";
import { QuerierService } from "@hearth/proto/querier/v1";
import { implement } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";

import {
  defaultLimits,
  CertificateFiles,
  handshakeOptions,
  httpTlsSettings,
  TlsMetrics,
} from "../src/index.ts";
import { OpenConnections } from "../src/connections/open-connections.ts";
import type { ConnectionLimits } from "../src/connections/dual-protocol-server.ts";
import type { HttpTlsSettings } from "../src/tls/http-tls-settings.ts";
import { CA_PATH, NODE, UNTRUSTED } from "./support/certificates.ts";
import { startServer } from "./support/start-server.ts";

const ca = readFileSync(CA_PATH);
const pairOf = ({ certPath, keyPath }: typeof NODE) => ({
  cert: readFileSync(certPath),
  key: readFileSync(keyPath),
});
const NEVER_MS = 3_600_000;
/** The start of a TLS handshake, whose rest never arrives. */
const PARTIAL_HELLO = Buffer.from([22, 3, 1, 2, 0, 1]);

async function openTls(changes: Partial<HttpTlsSettings> = {}, nowMs = 0) {
  const registry = new MetricRegistry();
  const reloads: string[] = [];
  const settings = { ...defaultsOf(httpTlsSettings), ...NODE, ...changes };
  const tls = await CertificateFiles.open(
    { ...settings, use: "http", handshake: handshakeOptions(settings) },
    {
      clock: { ...systemClock, nowMs: () => nowMs },
      metrics: new TlsMetrics(registry),
      audit: { recordReload: (_, problem) => void reloads.push(problem ?? "success") },
    },
  );
  return { tls, registry, reloads };
}

function listen(
  tls: CertificateFiles,
  limits: Partial<ConnectionLimits> = {},
  connections?: OpenConnections,
) {
  return startServer({
    connections,
    services: [implement(QuerierService, { labelNames: () => ({ names: ["pod"] }) })],
    settings: {
      tls,
      limits: { ...defaultLimits, headersTimeoutMs: NEVER_MS, ...limits },
      gracefulShutdownTimeoutMs: NEVER_MS,
    },
  });
}

function received(socket: Socket): Promise<string> {
  let text = "";
  socket.on("data", (bytes) => (text += String(bytes))).on("error", () => undefined);
  return new Promise((resolve) => socket.once("close", () => resolve(text)));
}

async function isServed(port: number, options: ConnectionOptions = {}): Promise<boolean> {
  const socket = connect({ port, host: "127.0.0.1", ca, ...options });
  socket.write("GET /live HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  return (await received(socket)).startsWith("HTTP/1.1 200");
}

describe("a port with TLS", () => {
  it.each([
    {
      name: "HTTP/1.1",
      create: (options: Target) => createConnectTransport({ ...options, httpVersion: "1.1" }),
    },
    { name: "HTTP/2", create: (options: Target) => createConnectTransport({ ...options, httpVersion: "2" }) },
    { name: "gRPC", create: (options: Target) => createGrpcTransport(options) },
  ])("serves $name", async ({ create }) => {
    await using server = await listen((await openTls()).tls);
    const transport = create({ baseUrl: `https://127.0.0.1:${server.port}`, nodeOptions: { ca } });
    const headers = { "x-scope-orgid": "acme" };
    expect((await createClient(QuerierService, transport).labelNames({}, { headers })).names).toEqual([
      "pod",
    ]);
  });

  it("tells a client without TLS what to change", async () => {
    await using server = await listen((await openTls()).tls);
    const response = await fetch(`${server.baseUrl}/ingest`, { method: "POST", body: "x".repeat(1 << 20) });
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("use https://")]);
  });

  it("rejects HTTP/2 that the handshake has not negotiated", async () => {
    await using server = await listen((await openTls()).tls);
    const socket = connect({ port: server.port, host: "127.0.0.1", ca });
    socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    expect(await received(socket)).toMatch(/^HTTP\/1.1 400/u);
  });

  const optional = { clientAuth: "VerifyClientCertIfGiven", caPath: CA_PATH };
  const required = { clientAuth: "RequireAndVerifyClientCert", caPath: CA_PATH };
  const tls12 = { maxVersion: "TLSv1.2" } as const;
  const aes256 = { cipherSuites: ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] };
  const cbc = { ...tls12, ciphers: "ECDHE-ECDSA-AES128-SHA" };
  it.each<[string, Partial<HttpTlsSettings>, ConnectionOptions, boolean]>([
    ["an untrusted certificate that it has not asked for", {}, pairOf(UNTRUSTED), true],
    ["no certificate where it is optional", optional, {}, true],
    ["a valid certificate where it is optional", optional, pairOf(NODE), true],
    ["an untrusted certificate where it is optional", optional, pairOf(UNTRUSTED), false],
    ["no certificate where it is required", required, {}, false],
    ["a valid certificate where it is required", required, pairOf(NODE), true],
    ["an untrusted certificate where it is required", required, pairOf(UNTRUSTED), false],
    ["TLS 1.2 by default", {}, tls12, true],
    ["TLS 1.2 below the minimum", { minVersion: "VersionTLS13" }, tls12, false],
    ["TLS 1.2 without any suite for it", { cipherSuites: ["TLS_AES_128_GCM_SHA256"] }, tls12, false],
    ["CBC by default", {}, cbc, false],
    ["CBC if it is listed", { cipherSuites: ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA"] }, cbc, true],
    ["a suite that is not listed", aes256, { ...tls12, ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" }, false],
    ["TLS 1.3 whatever is listed", aes256, { minVersion: "TLSv1.3" }, true],
  ])("decides on %s", async (_, settings, client, want) => {
    await using server = await listen((await openTls(settings)).tls);
    expect(await isServed(server.port, client)).toBe(want);
  });
});

interface Target {
  readonly baseUrl: string;
  readonly nodeOptions: { readonly ca: Buffer };
}

describe.each([
  { name: "a silent connection", bytes: Buffer.alloc(0) },
  { name: "an unfinished handshake", bytes: PARTIAL_HELLO },
])("$name", ({ bytes }) => {
  async function stall(port: number): Promise<{ closed: Promise<string> }> {
    const socket = connectTcp(port, "127.0.0.1");
    await once(socket, "connect");
    socket.write(bytes);
    return { closed: received(socket) };
  }

  it("times out", async () => {
    await using server = await listen((await openTls()).tls, { headersTimeoutMs: 20 });
    expect(await (await stall(server.port)).closed).toBe("");
  });

  it("makes room at the connection limit", async () => {
    await using server = await listen((await openTls()).tls, {}, new OpenConnections(1));
    const { closed } = await stall(server.port);
    expect(await isServed(server.port)).toBe(true);
    expect(await closed).toBe("");
  });

  it("does not delay closing", async () => {
    const server = await listen((await openTls()).tls);
    const { closed } = await stall(server.port);
    await isServed(server.port);
    await server[Symbol.asyncDispose]();
    expect(await closed).toBe("");
  });
});

describe("reloading", () => {
  const dir = mkdtempSync(join(tmpdir(), "hearth-tls-"));
  afterAll(() => rmSync(dir, { recursive: true }));
  const paths = {
    certPath: join(dir, "tls.crt"),
    keyPath: join(dir, "tls.key"),
    caPath: join(dir, "ca.crt"),
  };
  const trustsSelfSigned = { ca: readFileSync(UNTRUSTED.certPath) };

  function openCopies(clientAuth = "VerifyClientCertIfGiven", nowMs = 0) {
    copyFileSync(NODE.certPath, paths.certPath);
    copyFileSync(NODE.keyPath, paths.keyPath);
    copyFileSync(CA_PATH, paths.caPath);
    return openTls({ ...paths, clientAuth }, nowMs);
  }

  it("keeps the old pair until both files have been replaced", async () => {
    const { tls, registry, reloads } = await openCopies();
    await using server = await listen(tls);
    copyFileSync(UNTRUSTED.certPath, paths.certPath);
    await tls.reload();
    await tls.reload();
    expect(await isServed(server.port)).toBe(true);
    expect((await registry.expose()).body).toContain('tls_last_reload_successful{certificate="http"} 0');

    copyFileSync(UNTRUSTED.keyPath, paths.keyPath);
    await tls.reload();
    await tls.reload();
    expect([await isServed(server.port), await isServed(server.port, trustsSelfSigned)]).toEqual([
      false,
      true,
    ]);
    expect(reloads).toEqual([expect.stringContaining("must be a matching certificate and key"), "success"]);
    const expiry = new X509Certificate(trustsSelfSigned.ca).validToDate.getTime() / 1000;
    expect((await registry.expose()).body).toContain(
      `expiry_timestamp_seconds{certificate="http"} ${expiry}`,
    );
    expect((await registry.expose()).body).toContain('tls_last_reload_successful{certificate="http"} 1');
  });

  it("stops admitting the clients of an authority that was removed", async () => {
    const { tls } = await openCopies("RequireAndVerifyClientCert");
    await using server = await listen(tls);
    copyFileSync(UNTRUSTED.certPath, paths.caPath);
    await tls.reload();
    expect(await isServed(server.port, pairOf(NODE))).toBe(false);
    expect(await isServed(server.port, pairOf(UNTRUSTED))).toBe(true);
  });

  const truncated = (path: string) => `${readFileSync(path, "utf8")}${String(ca).slice(0, 200)}`;
  const otherKey = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" });
  it.each([
    { path: paths.certPath, text: "", problem: "-cert-path must name a PEM file" },
    { path: paths.certPath, text: truncated(NODE.certPath), problem: "-cert-path contains a corrupt" },
    { path: paths.caPath, text: truncated(CA_PATH), problem: "-ca-path contains a corrupt" },
    { path: paths.keyPath, text: otherKey, problem: "must be a matching certificate and key" },
  ])("keeps the last good files, but refuses to start: $problem", async ({ path, text, problem }) => {
    const { tls, reloads } = await openCopies();
    const before = tls.current;
    writeFileSync(path, text);
    await tls.reload();
    expect([tls.current, reloads]).toEqual([before, [expect.stringContaining(problem)]]);
    await expect(openTls(paths)).rejects.toThrow(problem);
  });

  it("does not switch to a certificate that has expired", async () => {
    const { tls, reloads } = await openCopies(undefined, Date.UTC(2200, 0));
    copyFileSync(UNTRUSTED.certPath, paths.certPath);
    copyFileSync(UNTRUSTED.keyPath, paths.keyPath);
    await tls.reload();
    expect(reloads).toEqual([expect.stringContaining("expired at")]);
  });
});

describe("the settings", () => {
  it.each<[Partial<HttpTlsSettings>, string]>([
    [{ certPath: "a" }, "must be given together"],
    [{ ...NODE, caPath: "a" }, "-ca-path and -server.http-tls-client-auth"],
    [{ ...NODE, clientAuth: "RequireAndVerifyClientCert" }, "-ca-path and -server.http-tls-client-auth"],
    [{ caPath: "a", clientAuth: "RequireAndVerifyClientCert" }, "needs -server.http-tls-cert-path"],
    [{ ...NODE, clientAuth: "RequireAnyClientCert" }, "only for certificates that it verifies"],
    [{ ...NODE, minVersion: "VersionTLS10" }, "must be VersionTLS12 or VersionTLS13"],
    [{ ...NODE, cipherSuites: ["TLS_RSA_WITH_RC4_128_SHA"] }, "does not support TLS_RSA_WITH_RC4_128_SHA"],
  ])("reject case %#", (changes, problem) => {
    const problems = httpTlsSettings.check({ ...defaultsOf(httpTlsSettings), ...changes });
    expect(problems).toEqual([expect.stringContaining(problem)]);
  });

  it("ignore versions and suites while TLS is off", () => {
    const unused = { minVersion: "VersionTLS10", cipherSuites: ["ANY"] };
    expect(httpTlsSettings.check({ ...defaultsOf(httpTlsSettings), ...unused })).toEqual([]);
  });
});
