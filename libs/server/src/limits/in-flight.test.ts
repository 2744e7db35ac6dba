import type { EventEmitter } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { createClient, Code } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { CanceledError, ResourceExhaustedError } from "@hearth/errors";
import { PusherService } from "@hearth/proto/push/v1";
import { implement } from "@hearth/rpc";
import { ManualClock } from "@hearth/testing";

import {
  countBytes,
  countEstimate,
  InFlightLimit,
  MAX_WAIT_MS,
  type Use,
  waitToDecode,
} from "./in-flight.ts";
import { startServer } from "../../test/support/start-server.ts";

const MIB = 2 ** 20;

/** With this total, a tenant may hold 16 MiB per use, is small up to 2 MiB, and 8 MiB are large. */
const TOTAL_BYTES = 64 * MIB;

function open(limit: InFlightLimit, tenant: string, use: Use = "pushes") {
  const request = new IncomingMessage(new Socket());
  const response: EventEmitter = new ServerResponse(request);
  limit.open(request, response as ServerResponse, tenant, use);
  return { request, end: () => void response.emit("close") };
}

/** Sends requests such as `a 4` (a push of 4 MiB) and `a 4 queries`, and returns the rejected ones. */
function rejectedAmong(steps: readonly string[], totalBytes = TOTAL_BYTES): string[] {
  const limit = new InFlightLimit(totalBytes, new ManualClock());
  return steps.filter((step) => {
    const [tenant = "", mib, use] = step.split(" ");
    try {
      countBytes(open(limit, tenant, use as Use | undefined).request, Number(mib) * MIB);
      return false;
    } catch (error) {
      return error instanceof ResourceExhaustedError;
    }
  });
}

describe("the limit on requests in flight", () => {
  const full = ["a", "b", "c", "d"].flatMap((tenant) => [`${tenant} 8`, `${tenant} 8`]);
  const smallOnes = Array.from({ length: 9 }, (_, index) => `small-${index} 2`);
  it.each([
    { name: "gives a tenant a quarter", steps: ["a 8", "a 8", "a 1", "b 8"], want: ["a 1"] },
    {
      name: "counts its queries apart",
      steps: ["a 8 queries", "a 8 queries", "a 1 queries", "a 8"],
      want: ["a 1 queries"],
    },
    { name: "has one total for all uses", steps: [...full, "a 3 queries"], want: ["a 3 queries"] },
    { name: "lets small tenants exceed the total", steps: [...full, "e 1", "e 1", "e 0.5"], want: ["e 0.5"] },
    { name: "has a limit for small tenants too", steps: [...full, ...smallOnes], want: ["small-8 2"] },
    { name: "lets one large request pass beside the others", steps: ["a 500", "a 8", "a 8"], want: [] },
    { name: "charges a second large request in full", steps: ["a 500", "b 17", "b 16"], want: ["b 17"] },
    { name: "lets a large response pass beside a large upload", steps: ["a 500", "a 500 queries"], want: [] },
  ])("$name", ({ steps, want }) => {
    expect(rejectedAmong(steps)).toEqual(want);
  });

  it("is off if it is 0", () => {
    expect(rejectedAmong(["a 9000", "a 9000"], 0)).toEqual([]);
  });

  it("caps an estimate, so that it never takes the place of a large request", () => {
    const limit = new InFlightLimit(TOTAL_BYTES, new ManualClock());
    countEstimate(open(limit, "a").request, 500 * MIB);
    expect(limit.bytes).toBe(8 * MIB);
  });

  it("never exceeds its bound, and gets everything back", async () => {
    const step = fc.record({
      index: fc.nat(39),
      bytes: fc.nat(10 * MIB),
      action: fc.constantFrom("count", "decode", "end"),
    });
    const property = fc.asyncProperty(fc.array(step, { size: "large" }), async (steps) => {
      const limit = new InFlightLimit(TOTAL_BYTES, new ManualClock());
      const requests = Array.from({ length: 40 }, (_, index) => open(limit, `tenant-${index % 7}`));
      const decoded = new Set<number>();
      const charges = steps.map(async ({ index, bytes, action }) => {
        const { request, end } = requests[index]!;
        if (action === "end") end();
        else if (action === "count") countBytes(request, bytes);
        else if (!decoded.has(index)) {
          decoded.add(index);
          await waitToDecode(request, bytes);
        }
      });
      expect(limit.bytes).toBeLessThanOrEqual(1.25 * TOTAL_BYTES);
      for (const { end } of requests) end();
      await Promise.allSettled(charges);
      expect(limit.bytes).toBe(0);
      countBytes(open(limit, "a").request, 500 * MIB);
    });
    await fc.assert(property);
  });
});

describe("a burst of pushes that need more memory to decode than there is", () => {
  const BODY_BYTES = 64 << 10;

  function burst(count: number) {
    const clock = new ManualClock();
    const limit = new InFlightLimit(TOTAL_BYTES, clock);
    const send = (tenant: string) => {
      const sent = open(limit, tenant);
      countBytes(sent.request, BODY_BYTES);
      return { ...sent, started: waitToDecode(sent.request, MIB) };
    };
    return { clock, limit, send, sent: Array.from({ length: count }, () => send("a")) };
  }

  it("is decoded a few at a time and in order, and loses nothing", async () => {
    const { limit, sent } = burst(256);
    for (const { started, end } of sent) {
      await started;
      expect(limit.bytes).toBeLessThanOrEqual(32 * MIB);
      end();
    }
    expect(limit.bytes).toBe(0);
  });

  it("delays no other tenant", async () => {
    await expect(burst(200).send("b").started).resolves.toBeUndefined();
  });

  it("forgets a push whose client has left", async () => {
    const { limit, sent } = burst(20);
    const before = limit.bytes;
    sent[19]!.end();
    await expect(sent[19]!.started).rejects.toThrow(CanceledError);
    expect(limit.bytes).toBe(before - BODY_BYTES);
  });

  it("is rejected in part if the earlier pushes do not end", async () => {
    const { clock, sent } = burst(20);
    const settled = Promise.allSettled(sent.map(({ started }) => started));
    await clock.advance(MAX_WAIT_MS);
    const rejected = { status: "rejected", reason: expect.any(ResourceExhaustedError) };
    expect((await settled).slice(15)).toEqual([
      { status: "fulfilled" },
      rejected,
      rejected,
      rejected,
      rejected,
    ]);
  });
});

it.each([
  { protocol: "Connect over HTTP/1.1", create: createConnectTransport, httpVersion: "1.1" },
  { protocol: "Connect over HTTP/2", create: createConnectTransport, httpVersion: "2" },
  { protocol: "gRPC", create: createGrpcTransport, httpVersion: "2" },
] as const)(
  "a push with $protocol is rejected while its tenant's bodies fill their limit",
  async ({ create, httpVersion }) => {
    let arrived = Promise.withResolvers<void>();
    const { promise: mayRespond, resolve: respond } = Promise.withResolvers<void>();
    const push = async (): Promise<object> => {
      arrived.resolve();
      await mayRespond;
      return {};
    };
    await using server = await startServer({
      services: [implement(PusherService, { push }, { roles: "write" })],
      settings: { maxRequestMemoryBytes: 4 * MIB },
    });
    const client = createClient(PusherService, create({ baseUrl: server.baseUrl, httpVersion }));
    const send = (): Promise<unknown> => {
      const series = [{ samples: [{ rawProfile: new Uint8Array(400_000) }] }];
      return client.push({ series }, { headers: { "x-scope-orgid": "acme" } });
    };
    const held = [];
    for (let i = 0; i < 2; i++) {
      held.push(send());
      await arrived.promise;
      arrived = Promise.withResolvers();
    }
    const rejection = { code: Code.ResourceExhausted, message: expect.stringContaining("use=pushes") };
    await expect(send()).rejects.toMatchObject(rejection);
    respond();
    await Promise.all(held);
    await send();
  },
);
