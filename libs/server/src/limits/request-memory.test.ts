import type { EventEmitter } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { createClient, Code } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import { CanceledError, ResourceExhaustedError } from "@hearth/errors";
import { PusherService } from "@hearth/proto/push/v1";
import { implement } from "@hearth/rpc";
import { ManualClock } from "@hearth/testing";

import {
  countBody,
  countWork,
  countWorkInTurn,
  MAX_WAIT_MS,
  READ_BYTES,
  RequestMemory,
  RESERVATION_MS,
  UnreadRequests,
} from "./request-memory.ts";
import { startServer } from "../../test/support/start-server.ts";

const MIB = 2 ** 20;

function requestOf(memory: RequestMemory, tenant: string, bodyBytes = 0) {
  const request = new IncomingMessage(new Socket());
  Object.assign(request, { httpVersionMajor: 1, headers: { "content-length": String(bodyBytes) } });
  const response: EventEmitter = new ServerResponse(request);
  const sent = { request, hasBegun: false, end: () => void response.emit("close") };
  memory.admit(request, response as ServerResponse, tenant, () => (sent.hasBegun = true));
  return sent;
}

describe("RequestMemory", () => {
  it("limits a tenant to half, and reserves a quarter for small tenants", () => {
    const memory = new RequestMemory(128, { clock: new ManualClock() });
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

  it("lets one request exceed the limit, and small ones of any tenant pass beside it", () => {
    const memory = new RequestMemory(64 * MIB, { clock: new ManualClock() });
    countBody(requestOf(memory, "a").request, MIB);
    const file = requestOf(memory, "a");
    for (let part = 0; part < 4; part++) countBody(file.request, 20 * MIB);
    for (const tenant of ["a", "b"]) {
      const agent = requestOf(memory, tenant, MIB / 2);
      expect(agent.hasBegun).toBe(true);
      countBody(agent.request, 3 * MIB);
    }
    expect(() => countBody(requestOf(memory, "a").request, 2 * MIB)).toThrow(ResourceExhaustedError);
    file.end();
    countBody(requestOf(memory, "a").request, 2 * MIB);
  });

  it("releases the memory of a finished request", () => {
    const memory = new RequestMemory(100, { clock: new ManualClock() });
    const { request, end } = requestOf(memory, "a");
    countBody(request, 50);
    end();
    expect(memory.bytes).toBe(0);
    countBody(requestOf(memory, "a").request, 50);
  });

  it("has no limit if it is set to 0", () => {
    const memory = new RequestMemory(0, { clock: new ManualClock() });
    countBody(requestOf(memory, "a").request, 2 ** 40);
    expect(memory.bytes).toBe(2 ** 40);
  });
});

describe("a burst of large bodies", () => {
  /** A tenant may read two of these bodies at once, and 86 may wait. */
  function burst(count: number) {
    const clock = new ManualClock();
    const memory = new RequestMemory(64 * MIB, { clock });
    const sent = Array.from({ length: count }, () => requestOf(memory, "a", MIB));
    const begun = (): number[] => sent.flatMap(({ hasBegun }, index) => (hasBegun ? index : []));
    return { clock, memory, sent, begun };
  }

  it("is read a few at a time and in order, except for clients that have gone", () => {
    const { sent, begun } = burst(5);
    expect(begun()).toEqual([0, 1]);
    sent[2]!.end();
    sent[0]!.end();
    expect(begun()).toEqual([0, 1, 3]);
  });

  it("delays neither small requests nor other tenants", () => {
    const { memory } = burst(50);
    expect([requestOf(memory, "a", 1000).hasBegun, requestOf(memory, "b", MIB).hasBegun]).toEqual([
      true,
      true,
    ]);
  });

  it("passes senders that send nothing, which never cause a rejection", async () => {
    const { clock, sent, begun } = burst(200);
    const before = begun().length;
    await clock.advance(RESERVATION_MS);
    expect(begun()).toHaveLength(before + 2);
    await clock.advance(MAX_WAIT_MS);
    expect(begun()).toHaveLength(200);
    countBody(sent[0]!.request, 1);
    countBody(sent[80]!.request, 6 * MIB);
  });

  it("rejects what has no place to wait, while those that were let in can finish", () => {
    const { sent, begun } = burst(90);
    expect(begun()).toEqual([0, 1, 88, 89]);
    countBody(sent[88]!.request, 24 * MIB);
    expect(() => countBody(sent[89]!.request, 1)).toThrow(ResourceExhaustedError);
    for (const { request } of sent.slice(0, 2)) countBody(request, 4 * MIB);
  });

  it("counts the work on a body, but not so much that the body could never pass", () => {
    const { memory, sent } = burst(2);
    countWork(sent[0]!.request, MIB);
    countWork(sent[1]!.request, 1000 * MIB);
    expect(memory.bytes).toBe(9 * MIB);
  });
});

describe("a burst of small bodies that need more memory than there is", () => {
  /** A tenant may hold 32 MiB, and each request needs 1 MiB besides its body. */
  function burst(count: number) {
    const clock = new ManualClock();
    const memory = new RequestMemory(64 * MIB, { clock });
    const send = (tenant: string) => {
      const sent = requestOf(memory, tenant, READ_BYTES);
      countBody(sent.request, READ_BYTES);
      return { ...sent, started: countWorkInTurn(sent.request, MIB) };
    };
    return { clock, memory, send, sent: Array.from({ length: count }, () => send("a")) };
  }

  it("is processed a few at a time, and loses nothing", async () => {
    const { memory, sent } = burst(200);
    for (const { started, end } of sent) {
      await started;
      expect(memory.bytes).toBeLessThanOrEqual(32 * MIB);
      end();
    }
    expect(memory.bytes).toBe(0);
  });

  it("delays no other tenant", async () => {
    await expect(burst(200).send("b").started).resolves.toBeUndefined();
  });

  it("forgets a request whose client has left", async () => {
    const { memory, sent } = burst(20);
    const before = memory.bytes;
    sent[19]!.end();
    await expect(sent[19]!.started).rejects.toThrow(CanceledError);
    expect(memory.bytes).toBe(before - READ_BYTES);
  });

  it("is rejected in part if the earlier requests do not end", async () => {
    const { clock, memory, sent } = burst(200);
    const settled = Promise.allSettled(sent.map(({ started }) => started));
    await clock.advance(MAX_WAIT_MS);
    expect((await settled).at(-1)).toMatchObject({ reason: expect.any(ResourceExhaustedError) });
    expect(memory.bytes).toBeLessThanOrEqual(32 * MIB);
  });
});

it("leaves waiting bodies in their sockets, and closes the connections that are too many", () => {
  const unread = new UnreadRequests(4 * READ_BYTES);
  const memory = new RequestMemory(0, { clock: new ManualClock() });
  const requests = [MIB, 1000, MIB, MIB, MIB].map((bodyBytes) => requestOf(memory, "a", bodyBytes).request);
  for (const request of requests.slice(0, 4)) unread.pause(request);
  unread.resume(requests[0]!);
  unread.pause(requests[4]!);
  const states = requests.map(({ socket }) =>
    socket.destroyed ? "closed" : socket.isPaused() ? "held" : "read",
  );
  expect(states).toEqual(["read", "read", "held", "closed", "held"]);
});

it.each([
  { protocol: "Connect", create: createConnectTransport },
  { protocol: "gRPC", create: createGrpcTransport },
])("a call over $protocol is rejected while request bodies take too much memory", async ({ create }) => {
  const { promise: isArrived, resolve: arrive } = Promise.withResolvers<void>();
  const { promise: mayRespond, resolve: respond } = Promise.withResolvers<void>();
  const push = async (): Promise<object> => {
    arrive();
    await mayRespond;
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
  respond();
  await first;
  await send(30_000);
});
