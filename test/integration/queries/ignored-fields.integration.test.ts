import { gzipSync } from "node:zlib";

import { create, type DescMethodUnary } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { QuerierService } from "@hearth/proto/querier/v1";
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { type RunningServer, startServer } from "../../../libs/server/test/support/start-server.ts";
import { queryServices } from "../../../services/query-frontend/src/query-services.ts";
import { END_MS, START_MS, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { withFindings } from "../findings/with-findings.ts";

const test = withFindings(testFrontend());
test.metastore.blocks = [[]];
const { frontend } = test;
// Analyses run in worker threads, which take seconds to start on a busy machine.
jest.spyOn(frontend.merger, "warmUpAnalysis").mockReturnValue();
jest.spyOn(frontend.merger, "analysis").mockResolvedValue(new Uint8Array());
const services = queryServices(frontend, undefined, test.addon);
const { queryAnomalies } = QuerierService.method;
const methods = services
  .flatMap(({ service }) => service.methods)
  .filter((method) => method !== queryAnomalies);
const TENANT = { "x-scope-orgid": "acme" };
const IGNORED = "these unknown fields of the query were ignored: ";

let server: RunningServer;
beforeAll(async () => void (server = await startServer({ services })));
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await frontend.merger[Symbol.asyncDispose]();
});

const transports: Readonly<Record<string, (baseUrl: string) => Transport>> = {
  Connect: (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "1.1" }),
  "Connect with GET": (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "1.1", useHttpGet: true }),
  gRPC: (baseUrl) => createGrpcTransport({ baseUrl, idleConnectionTimeoutMs: 1 }),
  "gRPC-Web": (baseUrl) => createGrpcWebTransport({ baseUrl, httpVersion: "1.1" }),
};

/** Calls a method with nothing but an unknown field, which most methods reject. */
async function call(
  transport: Transport,
  method: DescMethodUnary,
): Promise<{ code?: Code; metadata: Headers }> {
  const request = create(method.input);
  request.$unknown = [{ no: 99, wireType: WireType.Varint, data: Uint8Array.of(1) }];
  try {
    return { metadata: (await transport.unary(method, undefined, undefined, TENANT, request)).header };
  } catch (error) {
    return ConnectError.from(error);
  }
}

async function post(path: string, body: string | Uint8Array, headers = {}) {
  const type = typeof body === "string" ? "application/json" : "application/proto";
  const init = { method: "POST", body, headers: { ...TENANT, "content-type": type, ...headers } };
  const response = await fetch(`${server.baseUrl}/${path}`, init);
  await response.arrayBuffer();
  return { status: response.status, warning: response.headers.get("x-hearth-warning") };
}

describe.each(Object.entries(transports))("over %s", (_, open) => {
  it("every query method names an unknown field", async () => {
    const transport = open(server.baseUrl);
    for (const method of methods) {
      const { metadata } = await call(transport, method as DescMethodUnary);
      expect([method.name, metadata.get("x-hearth-warning")]).toEqual([
        method.name,
        expect.stringContaining(`${IGNORED}#99`),
      ]);
    }
  });

  it("QueryAnomalies is unimplemented", async () => {
    expect(await call(open(server.baseUrl), queryAnomalies)).toMatchObject({
      code: Code.Unimplemented,
      rawMessage: expect.stringContaining("ListChanges"),
    });
  });
});

describe("an unknown field", () => {
  const PATH = "querier.v1.QuerierService/SelectMergeStacktraces";
  const query = { profileTypeID: "a:b:c:d:e", label_selector: "{}", start: START_MS, end: END_MS };

  it.each([
    [{ frameFilter: "idle" }, "frameFilter"],
    [
      { stackTraceSelector: { callSite: [{ name: "a", line: 1 }, { line: 2 }] } },
      "stackTraceSelector.callSite.line",
    ],
    [{ format: "PROFILE_FORMAT_SVG" }, "format=PROFILE_FORMAT_SVG"],
    [{ format: 9, async: { wait: true } }, "format=9, async.wait"],
    [{ padding: "x".repeat(100_000) }, "padding"],
  ])("is named in JSON: %#", async (more, names) => {
    expect(await post(PATH, JSON.stringify({ ...query, ...more }))).toEqual({
      status: 200,
      warning: IGNORED + names,
    });
  });

  it("is not reported for either spelling of a known field", async () => {
    const known = { ...query, format: "PROFILE_FORMAT_TREE", stack_trace_selector: null };
    expect(await post(PATH, JSON.stringify(known))).toEqual({ status: 200, warning: null });
  });

  it("is named in a nested, large and compressed binary message", async () => {
    const selector = [7 * 8 + 2, 2, 9 * 8, 1];
    const longSelector = [2 * 8 + 2, 0x80, 0x80, 0x04, ...Buffer.alloc(2 ** 16, " ")];
    const body = gzipSync(Uint8Array.from([...selector, ...longSelector, 6 * 8, 9]));
    const { warning } = await post(PATH, body, { "content-encoding": "gzip" });
    expect(warning).toBe(`${IGNORED}stack_trace_selector.#9, format=9`);
  });

  it("cannot make the header large", async () => {
    const many = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`${i}\n`.padEnd(500, "x"), 1]));
    const { warning } = await post(PATH, JSON.stringify({ ...query, ...many }));
    expect(warning?.length).toBeLessThan(1000);
  });
});
