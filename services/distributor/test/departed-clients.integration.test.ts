/** Checks that the mirror and the arrivals agree with what was stored, however a request ends. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { fromBinary } from "@bufbuild/protobuf";
import { Code, storageFailure, UnavailableError } from "@hearth/errors";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { yieldToEventLoop } from "@hearth/runtime";
import { TENANT_HEADER } from "@hearth/tenancy";
import { afterAll, describe, expect, it } from "@jest/globals";

import { type FakeWriter, pushedCpu, pushedNameless } from "./support/fakes.ts";
import { PROTOCOLS, push, pushOf } from "./support/protocols.ts";
import { type Sent, testServer, type TestTenant } from "./support/server.ts";

const copies: { tenant: unknown; body: Uint8Array }[] = [];
const mirror = createServer((request, response) => {
  void buffer(request).then((body) => {
    copies.push({ tenant: request.headers[TENANT_HEADER.toLowerCase()], body });
    return response.end();
  });
}).listen(0, "127.0.0.1");
await once(mirror, "listening");
const server = testServer({ mirrorUrl: `http://127.0.0.1:${(mirror.address() as AddressInfo).port}` });
afterAll(() => mirror[Symbol.asyncDispose]());

const REQUESTS = [
  ...PROTOCOLS.map((protocol) => ({ name: protocol.name, sent: protocol.encode({}) })),
  {
    name: "a recording",
    sent: { path: "/ingest?name=api", type: "text/plain", body: Buffer.from("main;work 5\n") },
  },
];

describe("a profile that is stored after its client has left", () => {
  it.each(REQUESTS)("is mirrored, and arrives as accepted: $name", async ({ sent }) => {
    const tenant = server.newTenant();
    await sendAndLeave(tenant, sent);
    await until(() => copiesOf(tenant).length > 0);
    expect(await tenant.arrivals()).toMatchObject([{ outcome: ArrivalOutcome.ACCEPTED, serviceName: "api" }]);
  });

  it.each(REQUESTS)("is not mirrored again if the client retries: $name", async ({ sent }) => {
    const tenant = server.newTenant();
    await sendAndLeave(tenant, sent);
    await tenant.send(sent);
    await tenant.send(push.encode({ service: "last" }));
    await until(() => copiesOf(tenant).some((body) => Buffer.from(body).includes("last")));
    expect(copiesOf(tenant)).toHaveLength(2);
  });
});

describe("a request that fails", () => {
  const pushOfTwo = { ...push.encode({}), body: pushOf(pushedCpu("api"), pushedCpu("db")) };

  it("has its valid profiles mirrored", async () => {
    const tenant = server.newTenant();
    await tenant.send({ ...pushOfTwo, body: pushOf(pushedNameless("db"), pushedCpu("api")) });
    await until(() => copiesOf(tenant).length > 0);
    const { series } = fromBinary(PushRequestSchema, copiesOf(tenant)[0]!);
    expect(series).toMatchObject([{ labels: [{}, { value: "api" }] }]);
  });

  it.each<{ name: string; fail: (writer: FakeWriter) => void; lost: number }>([
    {
      name: "in part",
      fail: (writer) => writer.rejectBatches([{ batch: 1, code: Code.ResourceExhausted, message: "full" }]),
      lost: 1,
    },
    { name: "perhaps", fail: (writer) => writer.fail(new UnavailableError("connection reset")), lost: 1 },
    {
      name: "not at all",
      fail: (writer) => writer.fail(new UnavailableError(storageFailure({ problem: "no bucket" }))),
      lost: 0,
    },
  ])("and may be repeated counts as $lost lost copies if it was stored $name", async ({ fail, lost }) => {
    const [tenant, before] = [server.newTenant(), await droppedCount()];
    fail(tenant.writer);
    await tenant.send(pushOfTwo);
    expect([(await droppedCount()) - before, copiesOf(tenant)]).toEqual([lost, []]);
  });
});

/** Sends a request whose client leaves while the segment writer is storing it. */
async function sendAndLeave(tenant: TestTenant, sent: Sent): Promise<void> {
  const client = new AbortController();
  const { handler } = tenant.writer;
  tenant.writer.handler = async (request, signal) => {
    tenant.writer.handler = handler;
    client.abort();
    await tenant.recorded();
    await yieldToEventLoop();
    signal.throwIfAborted();
    return handler(request, signal);
  };
  await tenant.send(sent, client.signal).catch(() => undefined);
  await tenant.recorded();
}

function copiesOf({ name }: TestTenant): Uint8Array[] {
  return copies.filter(({ tenant }) => tenant === name).map(({ body }) => body);
}

async function droppedCount(): Promise<number> {
  const { body } = await server.registry.expose();
  return Number(/mirrored_requests_total\{outcome="dropped"\} (\d+)/u.exec(body)?.[1] ?? 0);
}

async function until(isMet: () => boolean): Promise<void> {
  while (!isMet()) await yieldToEventLoop();
}
