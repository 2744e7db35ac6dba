import { once } from "node:events";
import { connect } from "node:http2";

import { QuerierService } from "@hearth/proto/querier/v1";
import { responseFormKey, implement } from "@hearth/rpc";
import { expect, it } from "@jest/globals";

import { needs } from "../index.ts";
import { startServer, type StartOptions } from "../../test/support/start-server.ts";

const KIB = 1024;
const QUERIER = "/querier.v1.QuerierService";
const LARGE = "x".repeat(100 * KIB);

function start(settings: StartOptions["settings"] & {}) {
  const querier = implement(QuerierService, {
    labelNames: () => ({ names: [LARGE] }),
    labelValues(_, { values }) {
      const form = values.get(responseFormKey);
      if (form.type === "json") form.write(Buffer.from(JSON.stringify({ names: [LARGE] })));
      return {};
    },
  });
  return startServer({
    settings,
    services: [querier],
    routes: [
      (app) =>
        void app.post("/plain", needs("none"), (_, reply) => reply.header("etag", "large").send(LARGE)),
    ],
  });
}

it.each([
  { path: `${QUERIER}/LabelNames`, type: "application/json", body: "{}" },
  { path: `${QUERIER}/LabelValues`, type: "application/json", body: "{}" },
  { path: `${QUERIER}/LabelNames`, type: "application/grpc", body: new Uint8Array(5) },
  { path: "/plain", type: "text/plain", body: "" },
])("unread responses of $path as $type count toward their tenant's limit", async ({ path, type, body }) => {
  await using server = await start({ maxRequestMemoryBytes: 2048 * KIB, gracefulShutdownTimeoutMs: 0 });
  // With a window of 0, the server cannot send a byte of any body.
  const session = connect(server.baseUrl, { settings: { initialWindowSize: 0 } });
  const gzip = { "accept-encoding": "gzip", "grpc-accept-encoding": "gzip" };
  const headers = { ":method": "POST", ":path": path, "content-type": type, "x-scope-orgid": "a", ...gzip };
  // Each holds 165 KiB, and the tenant's queries may hold 512 KiB.
  for (let i = 0; i < 2; i++) await once(session.request(headers).end(body), "response");
  const plain = (tenant: string) =>
    fetch(`${server.baseUrl}/plain`, { method: "POST", headers: { "x-scope-orgid": tenant } });
  expect(await (await plain("a")).text()).toBe(LARGE);

  await once(session.request(headers).end(body), "response");
  const rejected = await plain("a");
  expect([rejected.status, rejected.headers.get("etag")]).toEqual([429, null]);
  expect(await rejected.text()).toContain("use=queries");
  expect(await (await plain("b")).text()).toBe(LARGE);
  session.destroy();
});

it.each(["LabelNames", "LabelValues"])(
  "the response of %s is rejected if it is too large",
  async (method) => {
    await using server = await start({ maxResponseBytes: 50 * KIB });
    const headers = { "content-type": "application/json", "x-scope-orgid": "a" };
    const response = await fetch(`${server.baseUrl}${QUERIER}/${method}`, {
      method: "POST",
      headers,
      body: "{}",
    });
    expect([response.status, await response.text()]).toEqual([
      400,
      expect.stringContaining("max-response-size"),
    ]);
  },
);
