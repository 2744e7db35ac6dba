import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import { QuerierService } from "@hearth/proto/querier/v1";
import { Server } from "@hearth/reports";
import { describe, expect, it } from "@jest/globals";

import { openAgent } from "./open-agent.ts";
import { readRejection, ServerApi } from "./server-api.ts";

const details = [{ debug: { domain: "hearth", reason: "NO_TENANT" } }];
/** The message has words that fit every kind of advice. */
const message = "parsing label selector, token, role, tenant";

it.each([
  { status: 401, code: "unauthenticated", want: /tenant; give a valid token/u },
  { status: 401, code: "unauthenticated", details, want: /tenant; give --tenant/u },
  { status: 403, code: "permission_denied", token: "t", want: /tenant; check --tenant.*--roles read/u },
  { status: 403, code: "permission_denied", want: /tenant$/u },
  { status: 400, code: "invalid_argument", labelSelector: "{a=b}", want: /tenant; a selector looks like/u },
  { status: 400, code: "invalid_argument", labelSelector: '{a="b"}', want: /tenant$/u },
  { status: 400, code: "invalid_argument", want: /tenant$/u },
])(
  "advises by the facts of $code, not by its words: $want",
  async ({ status, token = "", labelSelector = "{}", want, ...body }) => {
    const fakeFetch = async () => Response.json({ ...body, message }, { status });
    const api = new ServerApi({ url: "http://hearth", tenant: "", token }, "read", fakeFetch);
    const call = api.call(
      QuerierService.method.diff,
      { left: { labelSelector } },
      new AbortController().signal,
    );
    await expect(call).rejects.toThrow(want);
  },
);

it.each([
  { url: "http://192.0.2.7:4040", isNamed: true },
  { url: "http://localhost:4040", isNamed: false },
])("names the server's address setting if another machine refuses: $url", async ({ url, isNamed }) => {
  const refuse = () => Promise.reject(new Error("fetch failed", { cause: { code: "ECONNREFUSED" } }));
  const api = new ServerApi({ url, tenant: "", token: "" }, "read", refuse);
  const message = await api.get("ready", new AbortController().signal).catch(String);
  expect(String(message).includes("-server.http-listen-address")).toBe(isNamed);
});

it.each([
  { given: "", headers: { "x-hearth-tenant": "acme" }, want: "http://hearth/?tenant=acme" },
  { given: "acme", headers: {}, want: "http://hearth/?tenant=acme" },
  { given: "", headers: {}, want: "http://hearth/" },
])("links name the tenant that has responded: %j", async ({ given, headers, want }) => {
  const address = { url: "http://hearth", tenant: given, token: "t" };
  const api = new ServerApi(address, "read", async () => new Response("", { headers }));
  const { signal } = new AbortController();
  await api.get("path", signal);
  expect(new Server(api, address, signal).link("services")).toBe(want);
});

it("follows no redirect", async () => {
  const paths: unknown[] = [];
  await using server = createServer((request, response) => {
    paths.push(request.url);
    response.writeHead(307, { location: "/elsewhere" }).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  await using resources = new AsyncDisposableStack();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const api = new ServerApi({ url, tenant: "", token: "t" }, "read", openAgent({}, resources));
  await expect(api.get("a", new AbortController().signal)).rejects.toThrow("redirects to /elsewhere");
  expect(paths).toEqual(["/a"]);
});

describe("an error of the server", () => {
  it.each([
    { status: 401, error: FailedPreconditionError },
    { status: 404, error: FailedPreconditionError },
    { status: 429, error: UnavailableError },
    { status: 503, error: UnavailableError },
  ])("with status $status becomes $error.name", async ({ status, error }) => {
    const body = JSON.stringify({ code: "rejected", message: "the reason" });
    const server = { url: "http://hearth", tenant: "", token: "" };
    const api = new ServerApi(server, "delete", async () => new Response(body, { status }));
    const call = api.get("path", new AbortController().signal);
    await expect(call).rejects.toThrow(new error("rejected: the reason"));
    await expect(call).rejects.toBeInstanceOf(error);
  });
});

it.each([
  [404, "404 page not found\n", /^HTTP status 404: 404 page not found; check --url/u],
  [404, '{"code":"not_found","message":"no such rule"}', /^not_found: no such rule$/u],
  [502, "Bad Gateway", /^HTTP status 502: Bad Gateway$/u],
])("advises checking the address only if the path is unknown: %i %j", (status, body, want) => {
  expect(readRejection(status, body).message).toMatch(want);
});
