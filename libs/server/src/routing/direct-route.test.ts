import { create, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { InvalidArgumentError, ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import { PusherService, PushRequestSchema } from "@hearth/proto/push/v1";
import { implement, tenantsKey } from "@hearth/rpc";

import { type RunningServer, startServer } from "../../test/support/start-server.ts";

const PUSH = "/push.v1.PusherService/Push";

/**
 * A fake Push service. The value of the request's first label determines whether the call succeeds
 * or which error it throws. The tenant is echoed in a response header.
 */
const services = [
  implement(
    PusherService,
    {
      push({ series }, { values, responseHeader }) {
        responseHeader.set("x-tenant", values.get(tenantsKey).join("|"));
        switch (series[0]?.labels[0]?.value) {
          case "bad":
            throw new InvalidArgumentError("bad label: é");
          case "later":
            throw new UnavailableError("not now", { retryAfterMs: 1500 });
          case "limit":
            throw new ResourceExhaustedError("too much");
          case "defect":
            throw new TypeError("secret");
          default:
            return {};
        }
      },
    },
    { readMaxBytes: 64 << 10 },
  ),
];

const push = (value: string): Uint8Array<ArrayBuffer> =>
  toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ labels: [{ name: "do", value }] }] }));

const CLIENT = { "x-scope-orgid": "acme", "content-type": "application/proto" };

interface RawResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/**
 * A header whose only purpose is to force a call through Fastify and Connect instead of the direct
 * route.
 */
const VIA_FASTIFY = { "content-encoding": "identity" };

async function responseOf(
  server: RunningServer,
  body: Uint8Array<ArrayBuffer>,
  headers: Readonly<Record<string, string>>,
): Promise<RawResponse> {
  const response = await fetch(server.baseUrl + PUSH, { method: "POST", headers, body });
  const kept = [...response.headers].filter(
    ([name]) => !["date", "keep-alive", "connection", "content-length"].includes(name),
  );
  return { status: response.status, headers: Object.fromEntries(kept), body: await response.text() };
}

describe("a binary push", () => {
  it.each([
    { name: "is stored for its tenant", body: push("fine"), headers: CLIENT, status: 200 },
    {
      name: "is rejected if repeated tenant headers disagree",
      body: push("fine"),
      headers: { ...CLIENT, "x-scope-orgid": "acme, other" },
      status: 401,
    },
    { name: "may be empty", body: new Uint8Array(0), headers: CLIENT, status: 200 },
    {
      name: "is rejected without a tenant",
      body: push("fine"),
      headers: { "content-type": "application/proto" },
      status: 401,
    },
    { name: "is rejected if it is invalid", body: push("bad"), headers: CLIENT, status: 400 },
    { name: "learns when to retry", body: push("later"), headers: CLIENT, status: 503 },
    { name: "is rejected over a limit", body: push("limit"), headers: CLIENT, status: 429 },
    { name: "does not see the message of a defect", body: push("defect"), headers: CLIENT, status: 500 },
    { name: "must be decodable", body: Uint8Array.of(10, 200), headers: CLIENT, status: 400 },
    { name: "must not be too large", body: new Uint8Array(70_000), headers: CLIENT, status: 429 },
    {
      name: "must have a valid timeout",
      body: push("fine"),
      headers: { ...CLIENT, "connect-timeout-ms": "soon" },
      status: 400,
    },
  ])(
    "$name, with the same response from the direct route as via Fastify",
    async ({ body, headers, status }) => {
      await using server = await startServer({ services });
      const direct = await responseOf(server, body, headers);
      const viaFastify = await responseOf(server, body, { ...headers, ...VIA_FASTIFY });
      expect({ ...direct, body: shapeOf(direct) }).toEqual({ ...viaFastify, body: shapeOf(viaFastify) });
      expect(direct.status).toBe(status);
    },
  );

  it("is counted as a request on either route", async () => {
    await using server = await startServer({ services });
    for (const headers of [CLIENT, { ...CLIENT, ...VIA_FASTIFY }]) {
      await responseOf(server, push("fine"), headers);
      await responseOf(server, push("bad"), headers);
    }
    const { body: text } = await server.registry.expose();
    const count = (status: number): RegExp =>
      new RegExp(
        `request_duration_seconds_count\\{[^}]*route="push_v1_pusherservice_push",status_code="${status}"[^}]*\\} 2`,
      );
    expect(text).toMatch(count(200));
    expect(text).toMatch(count(400));
  });
});

/**
 * Reduces a response to the parts that the tests compare: the body of a successful call, or the
 * error code and message of a failed call. We ignore error messages about the request body, because
 * their wording differs between Connect and the direct route.
 */
function shapeOf({ status, body }: RawResponse): unknown {
  if (status === 200) return body;
  const { code, message } = JSON.parse(body) as { code: string; message: string };
  return { code, message: message.startsWith("message ") ? "" : message };
}
