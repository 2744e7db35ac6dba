import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";

import { toBinary, create } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";

import { Code } from "@hearth/errors";
import { PushResponseSchema, SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";
import { deadline, systemClock } from "@hearth/runtime";

import { undiciTransport } from "./index.ts";

/** Starts a server with the given handler, and creates a client that connects to it. */
async function against(handler: RequestListener) {
  const server = createServer(handler).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const transport = undiciTransport({
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    maxConnections: 2,
    connectTimeoutMs: 1000,
    defaultTimeoutMs: 2000,
    readMaxBytes: 1000,
  });
  return {
    client: createClient(SegmentWriterService, transport),
    async [Symbol.asyncDispose]() {
      await transport[Symbol.asyncDispose]();
      server.closeAllConnections();
      server.close();
    },
  };
}

describe("a call over the network", () => {
  it("uses the Connect protocol", async () => {
    let seen: unknown;
    await using end = await against((request, response) => {
      seen = { url: request.url, method: request.method, ...request.headers };
      response.end(toBinary(PushResponseSchema, create(PushResponseSchema, { failures: [{ batch: 7 }] })));
    });
    const received = await end.client.push({ tenant: "acme" }, { timeoutMs: 1500, headers: { "x-a": "b" } });
    expect(received.failures[0]?.batch).toBe(7);
    expect(seen).toMatchObject({
      url: "/hearth.segmentwriter.v1.SegmentWriterService/Push",
      method: "POST",
      "content-type": "application/proto",
      "connect-timeout-ms": "1500",
      "x-a": "b",
    });
  });

  it.each([
    {
      name: "a Connect error",
      status: 404,
      body: '{"code":"not_found","message":"no"}',
      code: Code.NotFound,
    },
    { name: "a proxy's error page", status: 503, body: "<html>", code: Code.Unavailable },
    { name: "an unknown path", status: 404, body: "404 page not found\n", code: Code.Unimplemented },
    { name: "a response over the limit", status: 200, body: "x".repeat(1001), code: Code.ResourceExhausted },
    { name: "a response that cannot be decoded", status: 200, body: "\n", code: Code.Internal },
  ])("fails on $name", async ({ status, body, code }) => {
    await using end = await against((_, response) => response.writeHead(status).end(body));
    await expect(end.client.push({})).rejects.toMatchObject({ code });
  });

  it("fails on a response over the limit without a content-length", async () => {
    await using end = await against((_, response) => {
      response.write("x".repeat(600));
      response.end("x".repeat(600));
    });
    await expect(end.client.push({})).rejects.toMatchObject({ code: Code.ResourceExhausted });
  });

  it("is unavailable if the server disconnects", async () => {
    await using end = await against((request) => request.socket.destroy());
    await expect(end.client.push({})).rejects.toMatchObject({ code: Code.Unavailable });
  });

  it("is unavailable if no server is listening", async () => {
    const end = await against(() => undefined);
    await end[Symbol.asyncDispose]();
    const transport = undiciTransport({
      origin: "http://127.0.0.1:1",
      maxConnections: 1,
      connectTimeoutMs: 500,
      defaultTimeoutMs: 1000,
      readMaxBytes: 1000,
    });
    const call = createClient(SegmentWriterService, transport).push({});
    await expect(call).rejects.toMatchObject({ code: Code.Unavailable });
  });

  it("ends at its deadline", async () => {
    await using end = await against(() => undefined);
    const call = end.client.push({}, { timeoutMs: 30 });
    await expect(call).rejects.toMatchObject({ code: Code.DeadlineExceeded });
  });

  it("ends at its deadline while it waits for a connection", async () => {
    await using end = await against(() => undefined);
    const stop = new AbortController();
    const blockers = Promise.allSettled(
      [1, 2].map(() => end.client.push({}, { signal: stop.signal, timeoutMs: 60_000 })),
    );
    await expect(end.client.push({}, { timeoutMs: 30 })).rejects.toMatchObject({
      code: Code.DeadlineExceeded,
    });
    stop.abort();
    await blockers;
  });

  it("passes on the earliest deadline of its callers", async () => {
    let timeoutMs = Infinity;
    await using end = await against((request, response) => {
      timeoutMs = Number(request.headers["connect-timeout-ms"]);
      response.end();
    });
    using outer = deadline(20_000, systemClock);
    using inner = deadline(40_000, systemClock, outer.signal);
    await end.client.push({}, { signal: inner.signal, timeoutMs: 60_000 });
    expect(timeoutMs).toBeLessThanOrEqual(20_000);
  });

  it.each([
    { timeoutMs: 20_000.000_000_01, want: "20000" },
    { timeoutMs: 20_000.2, want: "20001" },
  ])("states a timeout of $timeoutMs ms as $want", async ({ timeoutMs, want }) => {
    let header: unknown;
    await using end = await against((request, response) => {
      header = request.headers["connect-timeout-ms"];
      response.end();
    });
    await end.client.push({}, { timeoutMs });
    expect(header).toBe(want);
  });

  it("ends when its caller aborts", async () => {
    await using end = await against(() => undefined);
    const call = end.client.push({}, { signal: AbortSignal.abort() });
    await expect(call).rejects.toMatchObject({ code: Code.Canceled });
  });
});
