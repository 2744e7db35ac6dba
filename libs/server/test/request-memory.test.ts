import type { EventEmitter } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { createClient, Code } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import { ResourceExhaustedError } from "@hearth/errors";
import { PusherService } from "@hearth/proto/push/v1";
import { implement } from "@hearth/rpc";

import { countBody, RequestMemory } from "../src/limits/request-memory.ts";
import { startServer } from "./support/start-server.ts";

function requestOf(memory: RequestMemory, tenant: string): { request: IncomingMessage; end: () => void } {
  const request = new IncomingMessage(new Socket());
  const response: EventEmitter = new ServerResponse(request);
  memory.follow(request, response as ServerResponse, tenant);
  return { request, end: () => void response.emit("close") };
}

describe("RequestMemory", () => {
  it("limits a tenant to half, and reserves a quarter for small tenants", () => {
    const memory = new RequestMemory(128);
    const [a1, a2, b, ...others] = ["a", "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"].map(
      (tenant) => requestOf(memory, tenant).request,
    );
    countBody(a1!, 40);
    countBody(a2!, 24);
    expect(() => countBody(a2!, 1)).toThrow(
      /tenant_bytes=65 tenant_limit_bytes=64 .* -server.max-request-memory/,
    );
    countBody(b!, 32);
    expect(() => countBody(b!, 1)).toThrow(/all_bytes=97 limit_bytes=96/);
    for (const small of others.slice(0, 8)) countBody(small, 4);
    expect(() => countBody(others[8]!, 1)).toThrow(/all_bytes=129 limit_bytes=128/);
  });

  it("never refuses the only request", () => {
    const memory = new RequestMemory(100);
    const { request, end } = requestOf(memory, "a");
    countBody(request, 60);
    countBody(request, 60);
    expect(() => countBody(requestOf(memory, "b").request, 1)).toThrow(ResourceExhaustedError);
    end();
    countBody(requestOf(memory, "b").request, 1);
  });

  it("releases the memory of a finished request", () => {
    const memory = new RequestMemory(100);
    const { request, end } = requestOf(memory, "a");
    countBody(request, 50);
    end();
    expect(memory.bytes).toBe(0);
    countBody(requestOf(memory, "a").request, 50);
  });

  it("has no limit if it is set to 0", () => {
    const memory = new RequestMemory(0);
    countBody(requestOf(memory, "a").request, 2 ** 40);
    expect(memory.bytes).toBe(2 ** 40);
  });
});

it.each([
  { protocol: "Connect", create: createConnectTransport },
  { protocol: "gRPC", create: createGrpcTransport },
])("a call over $protocol is refused while request bodies take too much memory", async ({ create }) => {
  const { promise: isArrived, resolve: arrive } = Promise.withResolvers<void>();
  const { promise: mayAnswer, resolve: answer } = Promise.withResolvers<void>();
  const push = async (): Promise<object> => {
    arrive();
    await mayAnswer;
    return {};
  };
  await using server = await startServer({
    services: [implement(PusherService, { push })],
    settings: { maxRequestMemoryBytes: 100_000 },
  });
  const client = createClient(PusherService, create({ baseUrl: server.baseUrl, httpVersion: "2" }));
  const send = (sizeBytes: number): Promise<unknown> => {
    const series = [{ samples: [{ rawProfile: new Uint8Array(sizeBytes) }] }];
    return client.push({ series }, { headers: { "x-scope-orgid": "acme" } });
  };
  const first = send(40_000);
  await isArrived;
  await expect(send(30_000)).rejects.toMatchObject({ code: Code.ResourceExhausted });
  answer();
  await first;
  await send(30_000);
});
