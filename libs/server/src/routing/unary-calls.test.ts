import { request as httpRequest, type IncomingHttpHeaders } from "node:http";

import { create, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ResourceExhaustedError } from "@hearth/errors";
import { QuerierService } from "@hearth/proto/querier/v1";
import { implement, tenantsKey } from "@hearth/rpc";
import { LabelNamesRequestSchema } from "@hearth/proto/types/v1";

import { type RunningServer, startServer } from "../../test/support/start-server.ts";

const services = [
  implement(QuerierService, {
    labelNames({ matchers: [matcher = ""] }, context) {
      context.responseHeader.set("x-echo", context.requestHeader.get("x-ask") ?? "");
      context.responseTrailer.set("x-after", "all");
      if (matcher === "busy") throw new ResourceExhaustedError("too many", { retryAfterMs: 1500 });
      if (matcher === "defect") throw new TypeError("secret detail");
      if (matcher === "slow") return new Promise(() => undefined);
      if (matcher === "long") return { names: ["name".repeat(1000)] };
      return { names: [matcher, ...context.values.get(tenantsKey)] };
    },
  }),
];

const LABEL_NAMES = "/querier.v1.QuerierService/LabelNames";
const JSON_TYPE = { "content-type": "application/json" };
const TENANT = { "x-scope-orgid": "acme" };

interface RequestOptions {
  readonly headers: Record<string, string>;
  readonly body: string | Uint8Array;
}

interface RawResponse {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/**
 * Sends a `LabelNames` call and returns the raw response.
 *
 * @param hasLength - whether to send a `content-length` header.
 */
function send(server: RunningServer, { headers, body }: RequestOptions, hasLength: boolean) {
  const bytes = Buffer.from(body);
  const framing = hasLength ? { "content-length": bytes.length } : { "transfer-encoding": "chunked" };
  return new Promise<RawResponse>((resolve, reject) => {
    const options = {
      port: server.port,
      path: LABEL_NAMES,
      method: "POST",
      headers: { ...headers, ...framing },
    };
    const call = httpRequest(options, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.once("error", reject);
      response.once("end", () => {
        const { date: _, ...kept } = response.headers;
        const body = Buffer.concat(chunks).toString("latin1");
        resolve({ status: response.statusCode, headers: kept, body });
      });
    });
    call.once("error", reject).end(bytes);
  });
}

describe("a unary call", () => {
  const proto = toBinary(LabelNamesRequestSchema, create(LabelNamesRequestSchema, { matchers: ["a"] }));
  it.each<RequestOptions & { name: string; status: number }>([
    {
      name: "JSON",
      headers: { ...JSON_TYPE, ...TENANT, "x-ask": "hello" },
      body: '{"matchers":["a"],"unknown":1}',
      status: 200,
    },
    { name: "binary", headers: { ...TENANT, "content-type": "application/proto" }, body: proto, status: 200 },
    {
      name: "an empty message",
      headers: { ...TENANT, "content-type": "application/proto" },
      body: "",
      status: 200,
    },
    {
      name: "a compressed response",
      headers: { ...JSON_TYPE, ...TENANT, "accept-encoding": "gzip, br" },
      body: '{"matchers":["long"]}',
      status: 200,
    },
    {
      name: "an unknown compression",
      headers: { ...JSON_TYPE, ...TENANT, "content-encoding": "br" },
      body: "{}",
      status: 501,
    },
    { name: "no tenant", headers: JSON_TYPE, body: "{}", status: 401 },
    { name: "invalid JSON", headers: { ...JSON_TYPE, ...TENANT }, body: "{", status: 400 },
    {
      name: "an invalid message",
      headers: { ...TENANT, "content-type": "application/proto" },
      body: Uint8Array.of(0x0a, 0xff),
      status: 400,
    },
    {
      name: "another version of the protocol",
      headers: { ...JSON_TYPE, ...TENANT, "connect-protocol-version": "2" },
      body: "{}",
      status: 400,
    },
    {
      name: "an invalid timeout",
      headers: { ...JSON_TYPE, ...TENANT, "connect-timeout-ms": "soon" },
      body: "{}",
      status: 400,
    },
    {
      name: "an expired timeout",
      headers: { ...JSON_TYPE, ...TENANT, "connect-timeout-ms": "10" },
      body: '{"matchers":["slow"]}',
      status: 504,
    },
    { name: "a rejection", headers: { ...JSON_TYPE, ...TENANT }, body: '{"matchers":["busy"]}', status: 429 },
    { name: "a defect", headers: { ...JSON_TYPE, ...TENANT }, body: '{"matchers":["defect"]}', status: 500 },
  ])("gets the same response with and without a length: $name", async ({ status, ...request }) => {
    await using server = await startServer({ services });
    const whole = await send(server, request, true);
    expect(whole.status).toBe(status);
    const chunked = await send(server, request, false);
    expect(whole).toEqual(chunked);
  });

  it("is counted, and has a request id in logs", async () => {
    await using server = await startServer({ services });
    const request = { headers: { ...JSON_TYPE, ...TENANT }, body: '{"matchers":["defect"]}' };
    await send(server, request, true);
    expect(server.events).toMatchObject([
      { fields: { requestId: expect.stringMatching(/^\w+$/u), tenant: "acme" } },
    ]);
    const { body } = await server.registry.expose();
    expect(body).toMatch(
      /request_duration_seconds_count\{method="POST",route="querier_v1_querierservice_labelnames",status_code="500",ws="false"\} 1/,
    );
  });

  it("is canceled when its caller disconnects", async () => {
    const reason = Promise.withResolvers<unknown>();
    const entered = Promise.withResolvers<void>();
    const waiting = implement(QuerierService, {
      labelNames(_, { signal }) {
        entered.resolve();
        signal.addEventListener("abort", () => reason.resolve(signal.reason));
        return new Promise(() => undefined);
      },
    });
    await using server = await startServer({ services: [waiting] });
    const caller = new AbortController();
    const call = fetch(server.baseUrl + LABEL_NAMES, {
      method: "POST",
      headers: { ...JSON_TYPE, ...TENANT },
      body: "{}",
      signal: caller.signal,
    });
    await entered.promise;
    caller.abort();
    await expect(call).rejects.toThrow("aborted");
    expect(await reason.promise).toMatchObject({ name: "CanceledError" });
  });
});
