import { request, type OutgoingHttpHeaders } from "node:http";

import { ProfileDeletionService } from "@hearth/proto/hearth/deletion/v1";
import { implement } from "@hearth/rpc";
import { describe, expect, it } from "@jest/globals";

import { startServer } from "../../test/support/start-server.ts";
import { needs, type OperatorAccess } from "../index.ts";
import { accessOnAdminPort, accessOnClientPort } from "./operator-access.ts";

const SERVICE = "/hearth.deletion.v1.ProfileDeletionService";
const LOCAL_ONLY: OperatorAccess = { type: "local", advice: "use kubectl exec" };
const PROXIED = { "x-forwarded-for": "203.0.113.7" };

interface Call {
  readonly path: string;
  readonly method?: string;
  readonly type?: string;
}

/** Sends one call to a new server, and reports whether a handler saw it. */
async function send(call: Call, headers: OutgoingHttpHeaders, access = LOCAL_ONLY) {
  let isHandled = false;
  const handle = (): Record<string, never> => ((isHandled = true), {});
  await using server = await startServer({
    operator: {
      services: [implement(ProfileDeletionService, { deleteTenant: handle, listDeletions: handle })],
      routes: [
        (app) =>
          void app
            .get("/nodes", needs("none"), handle)
            .post("/nodes", needs("none"), handle)
            .delete("/nodes", needs("none"), handle),
      ],
      access,
    },
  });
  const { path, method = "POST", type = "application/json" } = call;
  const all = { "x-scope-orgid": "acme", "content-type": type, ...headers };
  const received = await new Promise<{ text: string; cacheControl: unknown }>((resolve, reject) => {
    const sent = request({ port: server.port, host: "127.0.0.1", path, method, headers: all }, (response) => {
      const cacheControl = response.headers["cache-control"];
      response
        .toArray()
        .then((parts) => resolve({ text: decodeURIComponent(parts.join("")), cacheControl }), reject);
    });
    const body = type.includes("grpc") ? new Uint8Array(5) : type.includes("json") ? "{}" : "";
    sent.on("error", reject).end(method === "POST" ? body : undefined);
  });
  return { isHandled, ...received };
}

describe.each<Call>([
  { path: `${SERVICE}/DeleteTenant` },
  { path: `${SERVICE}/DeleteTenant`, type: "application/proto" },
  { path: `${SERVICE}/DeleteTenant`, type: "application/grpc-web" },
  { path: `/${SERVICE}/%44eleteTenant` },
  { path: "/nodes" },
  { path: "//n%6fdes?x" },
  { path: "/nodes", method: "DELETE" },
])("the change %j", (call) => {
  it("is accepted from a local caller", async () => {
    expect(await send(call, {})).toMatchObject({ isHandled: true });
  });

  it.each([PROXIED, { host: "hearth:4040" }])("is rejected with %j, with advice", async (headers) => {
    const text = expect.stringContaining("use kubectl exec");
    expect(await send(call, headers)).toMatchObject({ isHandled: false, text });
  });

  it("is accepted from anybody if the operator allows it", async () => {
    expect(await send(call, PROXIED, { type: "anybody" })).toMatchObject({ isHandled: true });
  });
});

it.each<Call>([
  { path: `${SERVICE}/ListDeletions` },
  { path: `${SERVICE}/ListDeletions`, type: "application/grpc-web" },
  { path: `${SERVICE}/ListDeletions?encoding=json&message=%7B%7D`, method: "GET" },
  { path: "/nodes", method: "GET" },
])("the read %j is open to anybody, and must not be cached", async (call) => {
  expect(await send(call, PROXIED)).toMatchObject({ isHandled: true, cacheControl: "private, no-store" });
});

const ADMIN = { mode: "additional", httpListenPort: 4042, allowRemoteChanges: false } as const;

it.each([
  { httpListenAddress: "localhost", allowRemoteChanges: false, want: "anybody" },
  { httpListenAddress: "::1", allowRemoteChanges: false, want: "anybody" },
  { httpListenAddress: "", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "0.0.0.0", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "10.0.0.1", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "", allowRemoteChanges: true, want: "anybody" },
])("an admin port with %j", ({ want, ...settings }) => {
  expect(accessOnAdminPort({ ...ADMIN, ...settings }).type).toBe(want);
});

it("the client port stays closed to remote changes when the admin port is opened", () => {
  expect(accessOnClientPort({ ...ADMIN, httpListenAddress: "", allowRemoteChanges: true })).toEqual({
    type: "local",
    advice: expect.stringMatching(/kubectl exec.*port-forward.*docker exec.*admin listener on port 4042/u),
  });
});
