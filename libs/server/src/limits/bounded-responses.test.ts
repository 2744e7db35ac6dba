import { EventEmitter, once } from "node:events";
import { IncomingMessage, type ServerResponse } from "node:http";
import { connect, constants } from "node:http2";
import { Socket } from "node:net";

import { QuerierService } from "@hearth/proto/querier/v1";
import { responseFormKey, implement } from "@hearth/rpc";
import { describe, expect, it } from "@jest/globals";

import { UNAUTHENTICATED } from "../access/callers.ts";
import { countResponse, ResponseMemory } from "./bounded-responses.ts";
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
    routes: [(app) => void app.post("/plain", needs("none"), () => LARGE)],
  });
}

describe("ResponseMemory", () => {
  /** Counts responses such as `a:4` (4 KiB for tenant `a`), and returns those that are cut. */
  function cutAmong(maxKib: number, steps: readonly string[]): string[] {
    const memory = new ResponseMemory(maxKib * KIB, () => undefined);
    const cut: string[] = [];
    for (const step of steps) {
      const [tenant = "", kib, fate] = step.split(":");
      const request = new IncomingMessage(new Socket());
      const response = Object.assign(new EventEmitter(), { destroy: () => cut.push(step) });
      memory.track(request, response as unknown as ServerResponse, tenant);
      if (fate === "gone") response.emit("close");
      countResponse(request, Number(kib) * KIB);
      if (fate === "read") response.emit("close");
    }
    return cut;
  }

  it.each([
    { name: "nothing while all fit", steps: ["a:4", "b:6"], want: [] },
    { name: "the oldest first", steps: ["a:4", "a:5", "a:3"], want: ["a:4"] },
    { name: "as many as needed", steps: ["a:4", "a:5", "a:9"], want: ["a:4", "a:5"] },
    { name: "those of the largest tenant", steps: ["b:2", "a:4", "a:3", "c:3"], want: ["a:4"] },
    { name: "those of the tenant that becomes the largest", steps: ["b:4", "a:3", "a:5"], want: ["a:3"] },
    {
      name: "those of unauthenticated clients first",
      steps: ["a:6", `${UNAUTHENTICATED}:2`, "b:3"],
      want: [`${UNAUTHENTICATED}:2`],
    },
    {
      name: "nothing of a tenant for an unauthenticated client",
      steps: ["a:9", `${UNAUTHENTICATED}:2`],
      want: [],
    },
    { name: "nothing that has been read", steps: ["a:9:read", "a:9:read", "a:9"], want: [] },
    { name: "nothing for a client that has left", steps: ["a:9", "a:8:gone"], want: [] },
    { name: "no response that is alone", steps: ["a:50"], want: [] },
  ])("cuts $name", ({ steps, want }) => {
    expect(cutAmong(10, steps)).toEqual(want);
  });
});

it.each([
  { path: `${QUERIER}/LabelNames`, type: "application/json", body: "{}" },
  { path: `${QUERIER}/LabelValues`, type: "application/json", body: "{}" },
  { path: `${QUERIER}/LabelNames`, type: "application/grpc", body: new Uint8Array(5) },
  { path: "/plain", type: "text/plain", body: "" },
])("an unread response of $path as $type is cut, though it is compressed", async ({ path, type, body }) => {
  await using server = await start({ maxResponseMemoryBytes: 150 * KIB, gracefulShutdownTimeoutMs: 0 });
  // With a window of 0, the server cannot send a byte of any body.
  const session = connect(server.baseUrl, { settings: { initialWindowSize: 0 } });
  const gzip = { "accept-encoding": "gzip", "grpc-accept-encoding": "gzip" };
  const headers = { ":method": "POST", ":path": path, "content-type": type, "x-scope-orgid": "a", ...gzip };
  const send = () => session.request(headers).end(body).resume();
  const first = send();
  await once(first, "response");
  send();
  await once(first, "close");
  session.destroy();
  expect(first.rstCode).toBe(constants.NGHTTP2_CANCEL);
  expect((await server.registry.expose()).body).toContain("pyroscope_responses_cut_total 1");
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
