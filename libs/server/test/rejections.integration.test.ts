import { gzipSync } from "node:zlib";

import { describe, expect, it } from "@jest/globals";

import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { PusherService } from "@hearth/proto/push/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { VCSService } from "@hearth/proto/vcs/v1";
import { implement, tenantsKey } from "@hearth/rpc";

import { type RunningServer, startServer, type StartOptions } from "./support/start-server.ts";

/**
 * The RPC services used in these tests. The querier echoes each request, unless the first matcher
 * is a keyword that triggers an error.
 */
const services = [
  implement(QuerierService, {
    labelNames(request, context) {
      const [matcher = ""] = request.matchers;
      if (matcher === "bad") throw new InvalidArgumentError("bad matcher");
      if (matcher === "busy") throw new ResourceExhaustedError("too many", { retryAfterMs: 1500 });
      if (matcher === "defect") throw new TypeError("secret detail");
      return { names: [matcher, String(request.start), ...context.values.get(tenantsKey)] };
    },
  }),
  implement(PusherService, { push: () => ({}) }, { readMaxBytes: 4096 }),
  implement(VCSService, {}),
];

const LABEL_NAMES = "/querier.v1.QuerierService/LabelNames";
const PUSH = "/push.v1.PusherService/Push";
const JSON_TYPE = { "content-type": "application/json" };
const PROTO_TYPE = { "content-type": "application/proto" };

const start = (options: StartOptions = {}): Promise<RunningServer> => startServer({ services, ...options });

interface RequestOptions {
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string | Uint8Array<ArrayBuffer>;
}

async function send(
  server: RunningServer,
  { method = "POST", path = LABEL_NAMES, headers, body }: RequestOptions,
) {
  const response = await fetch(server.baseUrl + path, {
    method,
    headers: { "x-scope-orgid": "acme", ...headers },
    ...(body === undefined ? {} : { body }),
  });
  const text = await response.text();
  return { status: response.status, header: response.headers, text };
}

describe("requests that are not valid calls", () => {
  it.each([
    { name: "GET", method: "GET" },
    { name: "PUT", method: "PUT", headers: JSON_TYPE, body: "{}" },
    { name: "DELETE", method: "DELETE" },
    { name: "OPTIONS", method: "OPTIONS" },
    { name: "GET of Push", method: "GET", path: PUSH },
  ])("$name returns 405 with Allow", async (request) => {
    await using server = await start();
    const response = await send(server, request);
    const text = `method ${request.method} is not allowed for this path: use POST\n`;
    expect(response).toMatchObject({ status: 405, text });
    expect(response.header.get("allow")).toBe("POST");
  });

  it.each([
    { name: "text", headers: { "content-type": "text/plain" }, body: "x" },
    { name: "XML", headers: { "content-type": "application/xml" }, body: "<a/>" },
    { name: "a form", headers: { "content-type": "application/x-www-form-urlencoded" }, body: "a=b" },
    { name: "text to Push", path: PUSH, headers: { "content-type": "text/plain" }, body: "x" },
    { name: "no content type", body: new Uint8Array(2) },
  ])("$name returns 415 with Accept-Post, and names the supported types", async (request) => {
    await using server = await start();
    const response = await send(server, request);
    expect(response.status).toBe(415);
    expect(response.text).toMatch(/^content-type is (?:missing|not supported: \S+); use application\/json/);
    expect(response.header.get("accept-post")).toContain("application/proto");
  });

  it.each([
    { name: "an unknown method", path: "/querier.v1.QuerierService/Nothing" },
    { name: "an unknown service", path: "/querier.v9.QuerierService/LabelNames" },
    { name: "an unknown path", path: "/pyroscope/nothing" },
  ])("$name returns 404 in plain text", async ({ path }) => {
    await using server = await start();
    const response = await send(server, { path, headers: JSON_TYPE, body: "{}" });
    expect(response).toMatchObject({ status: 404, text: "404 page not found\n" });
    expect(response.header.get("content-type")).toMatch(/^text\/plain/);
  });
});

describe("bodies and headers of calls", () => {
  const gzip = { "content-encoding": "gzip" };
  it.each([
    { name: "broken JSON", headers: JSON_TYPE, body: '{"start":' },
    { name: "a JSON array", headers: JSON_TYPE, body: "[]" },
    { name: "an object instead of a number", headers: JSON_TYPE, body: '{"start":{}}' },
    { name: "a word instead of a time", headers: JSON_TYPE, body: '{"start":"noon"}' },
    { name: "an empty JSON body", headers: JSON_TYPE, body: "" },
    { name: "a string instead of a list", headers: JSON_TYPE, body: '{"matchers":"{}"}' },
    { name: "a protobuf tag without value", headers: PROTO_TYPE, body: "\n" },
    { name: "a truncated protobuf message", path: PUSH, headers: PROTO_TYPE, body: "\n\u0001" },
    { name: "a body that is not gzip as stated", headers: { ...JSON_TYPE, ...gzip }, body: '{"start": 1}' },
    { name: "a body that is too short for gzip", path: PUSH, headers: { ...JSON_TYPE, ...gzip }, body: "{}" },
    { name: "a truncated gzip stream", headers: { ...JSON_TYPE, ...gzip }, body: cut(gzipSync("{}")) },
    {
      name: "an unknown protocol version",
      headers: { ...JSON_TYPE, "connect-protocol-version": "9" },
      body: "{}",
    },
    { name: "an invalid timeout", headers: { ...JSON_TYPE, "connect-timeout-ms": "soon" }, body: "{}" },
    { name: "an argument that the service rejects", headers: JSON_TYPE, body: '{"matchers":["bad"]}' },
  ])("$name returns invalid_argument", async (request) => {
    await using server = await start();
    const response = await send(server, request);
    expect(response.status).toBe(400);
    expect(JSON.parse(response.text)).toMatchObject({ code: "invalid_argument" });
    expect(server.events).toEqual([]);
  });

  it("an unknown encoding returns unimplemented, and names the supported ones", async () => {
    await using server = await start();
    const headers = { ...JSON_TYPE, "content-encoding": "snappy" };
    const response = await send(server, { headers, body: "{}" });
    expect(response.status).toBe(501);
    expect(JSON.parse(response.text)).toEqual({
      code: "unimplemented",
      message: 'unknown compression "snappy": supported encodings are gzip',
      details: [expect.objectContaining({ type: "google.rpc.ErrorInfo" })],
    });
  });

  it.each([
    { name: "uncompressed", headers: PROTO_TYPE, body: new Uint8Array(5000) },
    {
      name: "only after decompression",
      headers: { ...PROTO_TYPE, "content-encoding": "gzip" },
      body: new Uint8Array(gzipSync(new Uint8Array(1 << 20))),
    },
  ])("a message over the service's limit returns resource_exhausted: $name", async ({ headers, body }) => {
    await using server = await start();
    const response = await send(server, { path: PUSH, headers, body });
    expect(response.status).toBe(429);
    expect(JSON.parse(response.text)).toMatchObject({ code: "resource_exhausted" });
  });

  it("an unsupported service returns unimplemented instead of 404", async () => {
    await using server = await start();
    const response = await send(server, {
      path: "/vcs.v1.VCSService/GithubApp",
      headers: JSON_TYPE,
      body: "{}",
    });
    expect(response.status).toBe(501);
    expect(JSON.parse(response.text)).toMatchObject({ code: "unimplemented" });
  });

  it("a missing tenant returns unauthenticated", async () => {
    await using server = await start();
    const response = await fetch(server.baseUrl + LABEL_NAMES, {
      method: "POST",
      headers: JSON_TYPE,
      body: "{}",
    });
    expect(response.status).toBe(401);
    expect(await response.json()).toEqual({
      code: "unauthenticated",
      message: expect.stringMatching(/^no org id/u),
      details: [expect.objectContaining({ type: "google.rpc.ErrorInfo" })],
    });
  });

  it("a defect is hidden from the client and logged once", async () => {
    await using server = await start();
    const response = await send(server, { headers: JSON_TYPE, body: '{"matchers":["defect"]}' });
    expect(response.status).toBe(500);
    expect(JSON.parse(response.text)).toEqual({ code: "internal", message: "internal error" });
    expect(server.events).toHaveLength(1);
    expect(server.events[0]).toMatchObject({
      level: "error",
      message: "request failed",
      fields: { method: LABEL_NAMES, tenant: "acme", code: "Internal" },
    });
  });

  it("a temporary rejection says when to retry", async () => {
    await using server = await start();
    const response = await send(server, { headers: JSON_TYPE, body: '{"matchers":["busy"]}' });
    expect(response.status).toBe(429);
    expect(response.header.get("retry-after")).toBe("2");
    expect(JSON.parse(response.text)).toMatchObject({
      code: "resource_exhausted",
      details: [{ type: "google.rpc.RetryInfo" }],
    });
  });
});

describe("JSON", () => {
  it.each([
    { name: "unknown fields are ignored", body: '{"colour":"red"}', want: { names: ["", "0", "acme"] } },
    { name: "times may be numbers", body: '{"start":5}', want: { names: ["", "5", "acme"] } },
    { name: "times may be strings", body: '{"start":"5"}', want: { names: ["", "5", "acme"] } },
    { name: "media type parameters are accepted", body: "{}", want: { names: ["", "0", "acme"] } },
  ])("$name", async ({ body, want }) => {
    await using server = await start();
    const headers = { "content-type": "application/json; charset=utf-8" };
    expect(JSON.parse((await send(server, { headers, body })).text)).toEqual(want);
  });

  it("an empty response is {}", async () => {
    await using server = await start();
    expect((await send(server, { path: PUSH, headers: JSON_TYPE, body: "{}" })).text).toBe("{}");
  });
});

it("an invalid Accept header is ignored", async () => {
  await using server = await start();
  const headers = { ...JSON_TYPE, accept: ";;=,/*" };
  expect((await send(server, { headers, body: "{}" })).status).toBe(200);
});

it("a path prefix applies to RPCs and plain routes", async () => {
  await using server = await start({ settings: { pathPrefix: "/profiles" } });
  const call = { headers: JSON_TYPE, body: "{}" };
  expect((await send(server, { ...call, path: `/profiles${LABEL_NAMES}` })).status).toBe(200);
  expect((await send(server, { ...call, path: LABEL_NAMES })).status).toBe(404);
  expect((await send(server, { method: "GET", path: `/profiles${LABEL_NAMES}` })).status).toBe(405);
  expect((await send(server, { method: "GET", path: "/profiles/ready" })).status).toBe(200);
});

function cut(bytes: Buffer): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes.subarray(0, bytes.length - 6));
}
