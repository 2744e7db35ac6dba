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

function responseOf(
  server: RunningServer,
  body: Uint8Array<ArrayBuffer>,
  headers: Readonly<Record<string, string>>,
): Promise<Response> {
  return fetch(server.baseUrl + PUSH, { method: "POST", headers, body });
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
  ])("$name", async ({ body, headers, status }) => {
    await using server = await startServer({ services });
    const response = await responseOf(server, body, headers);
    expect(response.status).toBe(status);
    expect(await response.text()).not.toContain("secret");
  });

  it("passes on the headers of its handler and of its error", async () => {
    await using server = await startServer({ services });
    const { headers } = await responseOf(server, push("later"), CLIENT);
    expect(Object.fromEntries(headers)).toMatchObject({ "x-tenant": "acme", "retry-after": "2" });
  });

  it("is counted as a request", async () => {
    await using server = await startServer({ services });
    for (const value of ["fine", "bad"]) await (await responseOf(server, push(value), CLIENT)).text();
    const { body: text } = await server.registry.expose();
    const count = (status: number): RegExp =>
      new RegExp(
        `request_duration_seconds_count\\{[^}]*route="push_v1_pusherservice_push",status_code="${status}"[^}]*\\} 1`,
      );
    expect(text).toMatch(count(200));
    expect(text).toMatch(count(400));
  });
});
