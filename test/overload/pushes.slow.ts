import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { gzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { buildPprof } from "@hearth/testing";

import { ALL_LABEL_VALUES, goldenFlags } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { WatchedServer } from "./watch.ts";

const START_TIMEOUT_MS = 90_000;
const ATTACK_TIMEOUT_MS = 60_000;

/**
 * How long the main thread may be blocked, in units of a reference workload that takes about 50 ms.
 * The real target is 1, but we allow some slack because other processes compete for the CPU caches.
 */
const MAX_BLOCK = 2;
/**
 * The largest factor by which the server's memory usage may grow during an attack. For reference, a
 * freshly started server uses about 170 MB.
 */
const MAX_MEMORY_GROWTH = 5;

/**
 * Flags that raise the push and upload timeouts, because the defaults can be too short on a busy
 * machine. Timed-out pushes could mask the problems that these tests look for.
 */
const longTimeouts = ["-distributor.push.timeout=55s", "-segment-writer.upload-timeout=50s"];

const INGEST = "/ingest?name=attack&format=pprof";
const PUSH = "/push.v1.PusherService/Push";
const OTLP = "/v1development/profiles";
const PROTOBUF = { "content-type": "application/proto" };
const JSON_TYPE = { "content-type": "application/json" };
const GZIP = { "content-encoding": "gzip" };

const MIB = 2 ** 20;
const zeros = gzipSync(Buffer.alloc(100 * MIB));

interface RawResponse {
  readonly status: number;
  readonly text: string;
}

interface Attack {
  readonly name: string;
  /** The status and a part of the body, which show that the attack reached the code it aims at. */
  readonly want: RawResponse;
  readonly path: string;
  readonly headers?: Record<string, string>;
  readonly body: () => Uint8Array;
  /** Number of concurrent requests; 1 by default. */
  readonly times?: number;
  /** Whether the requests exceed the tenant's memory if they overlap, so that some may get 429. */
  readonly mayNotFit?: boolean;
}

/**
 * The attacks to test. Each is either the most expensive input that the limits allow, or the
 * cheapest way to exceed a limit.
 */
const ATTACKS: readonly Attack[] = [
  {
    name: "a body of /ingest that decompresses from 100 KB to 100 MiB",
    want: { status: 400, text: "exceeds the uncompressed size" },
    path: INGEST,
    headers: GZIP,
    body: () => zeros,
    times: 8,
  },
  {
    name: "a profile of /ingest that decompresses from 100 KB to 100 MiB",
    want: { status: 400, text: "exceeds the uncompressed size" },
    path: INGEST,
    body: () => zeros,
    times: 8,
  },
  {
    name: "a form with a profile of 30 MiB",
    want: { status: 413, text: "request body too large" },
    path: INGEST,
    ...formOf(Buffer.alloc(30 * MIB)),
  },
  {
    name: "a form with a million boundaries",
    want: { status: 400, text: "more than 16 parts" },
    path: INGEST,
    ...formOf(Buffer.from("\r\n--xa".repeat(1e6))),
  },
  {
    name: "a form with a million incomplete boundaries",
    want: { status: 422, text: "expected a pprof profile" },
    path: INGEST,
    ...formOf(Buffer.from("\r\n--".repeat(1e6))),
  },
  {
    name: "a Push whose labels are just below the size limit",
    want: { status: 400, text: "invalid labels" },
    path: PUSH,
    headers: PROTOBUF,
    body: largeLabels,
  },
  {
    name: "a Push with a million series",
    want: { status: 400, text: "-server.max-message-fields" },
    path: PUSH,
    headers: PROTOBUF,
    body: () => repeated([10, 0], MIB),
  },
  {
    name: "a Push with 100 profiles of 4 MiB each",
    want: { status: 400, text: "ingestion_body_limit_mb" },
    path: PUSH,
    headers: PROTOBUF,
    body: manyLargeProfiles,
  },
  {
    name: "a Push with 8 MiB of JSON",
    want: { status: 400, text: "too many values" },
    path: PUSH,
    headers: JSON_TYPE,
    body: () => Buffer.alloc(8 * MIB, "[{},"),
  },
  {
    name: "a million empty samples",
    want: { status: 422, text: "too many entries" },
    path: INGEST,
    body: () => repeated([18, 0], MIB),
    times: 4,
  },
  {
    name: "a Push with one profile more than the limit of 3,000",
    want: { status: 400, text: "-distributor.push.max-profiles" },
    path: PUSH,
    headers: PROTOBUF,
    body: manySmallProfiles,
    times: 4,
  },
  {
    name: "a recording with 1,000 profiles",
    want: { status: 200, text: "" },
    path: "/ingest?name=attack",
    body: () => {
      const profile = { type: "sampled", unit: "seconds", samples: [[0]], weights: [1] };
      const profiles = Array.from({ length: 1000 }, (_, index) => ({ ...profile, name: `thread ${index}` }));
      return Buffer.from(JSON.stringify({ shared: { frames: [{ name: "main" }] }, profiles }));
    },
  },
  {
    name: "a tree of 400 kB whose stacks have five billion frames",
    want: { status: 400, text: "recording expands to more than" },
    path: "/ingest?name=attack&format=tree",
    body: () => Buffer.from(`${"\x01f\x01\x01".repeat(100_000)}\x01f\x01\0`),
  },
  {
    name: "eight bodies of 30 MiB",
    want: { status: 400, text: "exceeds the uncompressed size" },
    path: INGEST,
    body: () => Buffer.alloc(30 * MIB),
    times: 8,
    mayNotFit: true,
  },
  {
    name: "4,000 series with one sample each",
    want: { status: 200, text: "" },
    path: INGEST,
    body: () => manySeries(labelOfValue),
    times: 2,
  },
  {
    name: "4,000 samples with distinct label names",
    want: { status: 429, text: "max_label_names_per_tenant" },
    path: INGEST,
    body: () => manySeries(labelOfName),
    times: 2,
  },
  {
    name: "an OpenTelemetry export with 10 MiB of empty resources",
    want: { status: 400, text: "too many entries" },
    path: OTLP,
    headers: { "content-type": "application/x-protobuf" },
    body: () => repeated([10, 0], 5 * MIB),
  },
  {
    name: "an OpenTelemetry export with 16 MiB of JSON objects",
    want: { status: 400, text: "too many values" },
    path: OTLP,
    headers: JSON_TYPE,
    body: () => Buffer.alloc(16 * MIB, "{},"),
  },
];

describe("while one tenant overloads the server with pushes", () => {
  const folder = temporaryFolder("overload-pushes");
  let server: WatchedServer;

  beforeAll(async () => {
    server = await WatchedServer.start({
      dir: folder.path,
      flags: [...goldenFlags, ALL_LABEL_VALUES, ...longTimeouts],
    });
    // Warm up the server with one push, so that the measurements do not include JIT compilation
    // time.
    await pushAsNeighbor(server.url);
  }, START_TIMEOUT_MS);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  it.each(ATTACKS)(
    "other tenants can push, and memory stays bounded: $name",
    async ({ path, headers, body, times = 1, want, mayNotFit }) => {
      const content = body();
      const send = (): Promise<RawResponse> =>
        post(server.url + path, { tenant: "attacker", headers, body: content });
      const responses = await expectNoHarm(() => Promise.all(Array.from({ length: times }, send)));
      const wanted = { status: want.status, text: expect.stringContaining(want.text) };
      const admitted = responses.filter(
        ({ text }) => !(mayNotFit && text.includes("too many large requests")),
      );
      expect(admitted).toEqual(Array.from({ length: admitted.length || 1 }, () => wanted));
    },
    ATTACK_TIMEOUT_MS,
  );

  it(
    "other tenants can push, and memory stays bounded: 300 clients that announce 100 MiB and send one byte",
    async () => {
      await expectNoHarm(async () => {
        // The clients come one after the other, because nothing limits the rate of requests: Node
        // handles all that arrive together in one turn.
        const sockets: Socket[] = [];
        while (sockets.length < 300) sockets.push(await announceBody(server.url));
        await pushAsNeighbor(server.url);
        for (const socket of sockets) socket.destroy();
      });
    },
    ATTACK_TIMEOUT_MS,
  );

  async function expectNoHarm<T>(attack: () => Promise<T>): Promise<T> {
    const { result, longestBlock, memoryGrowth } = await server.duringCalmest(
      MAX_BLOCK,
      attack,
      pushAsNeighbor,
    );
    expect(longestBlock).toBeLessThan(MAX_BLOCK);
    expect(memoryGrowth).toBeLessThan(MAX_MEMORY_GROWTH);
    return result;
  }
});

/** Resolves once the server has seen the request, which it shows by sending `100 Continue`. */
async function announceBody(url: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  await once(socket, "connect");
  socket.on("error", () => undefined);
  const headers = `host: ${hostname}\r\nx-scope-orgid: attacker\r\ncontent-length: ${100 * MIB}`;
  socket.write(`POST ${INGEST} HTTP/1.1\r\n${headers}\r\nexpect: 100-continue\r\n\r\nx`);
  await once(socket, "data");
  return socket;
}

const small = gzipSync(
  buildPprof({ sampleTypes: [["cpu", "nanoseconds"]], samples: [{ stack: ["work", "main"], values: [1] }] }),
);

async function pushAsNeighbor(url: string): Promise<void> {
  const { status } = await post(`${url}/ingest?name=neighbor&format=pprof`, {
    tenant: "neighbor",
    body: small,
  });
  if (status !== 200) throw new Error(`a small profile of another tenant got status ${status}`);
}

async function post(
  url: string,
  {
    tenant,
    headers,
    body,
  }: { tenant: string; headers?: Record<string, string> | undefined; body: Uint8Array },
): Promise<RawResponse> {
  const response = await fetch(url, {
    method: "POST",
    headers: { "x-scope-orgid": tenant, ...headers },
    body: body as Uint8Array<ArrayBuffer>,
  });
  return { status: response.status, text: await response.text() };
}

function repeated(bytes: readonly number[], count: number): Buffer {
  return Buffer.alloc(bytes.length * count, Buffer.from(bytes));
}

function formOf(profile: Uint8Array): Pick<Attack, "headers" | "body"> {
  const head = '--x\r\nContent-Disposition: form-data; name="profile"; filename="profile"\r\n\r\n';
  return {
    headers: { "content-type": "multipart/form-data; boundary=x" },
    body: () => Buffer.concat([Buffer.from(head), profile, Buffer.from("\r\n--x--\r\n")]),
  };
}

function manyLargeProfiles(): Uint8Array {
  const rawProfile = gzipSync(Buffer.alloc(4 * MIB));
  const samples = Array.from({ length: 100 }, () => ({ rawProfile }));
  const labels = [{ name: "__name__", value: "process_cpu" }];
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ labels, samples }] }));
}

function manySmallProfiles(): Uint8Array {
  const samples = Array.from({ length: 3001 }, () => ({ rawProfile: small }));
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ samples }] }));
}

function largeLabels(): Uint8Array {
  const samples = Array.from({ length: 80 }, (_, index) => ({ rawProfile: small, ID: `id-${index}` }));
  const labels = [{ name: "a", value: "\u0001".repeat(100_000) }];
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ labels, samples }] }));
}

const labelOfValue = (index: number): Record<string, string> => ({ request: String(index) });
const labelOfName = (index: number): Record<string, string> => ({ [`request_${index}`]: "x" });

function manySeries(labelOf: (index: number) => Record<string, string>): Uint8Array {
  const samples = Array.from({ length: 4000 }, (_, index) => ({
    stack: ["work", "main"],
    values: [1],
    labels: labelOf(index),
  }));
  return gzipSync(buildPprof({ sampleTypes: [["cpu", "nanoseconds"]], samples }));
}
