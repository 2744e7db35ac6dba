import { request } from "node:http";

import { describe, expect, it } from "@jest/globals";
import { encodeSession, hashToken, SESSION_COOKIE } from "@hearth/auth";
import { testAuth, testToken } from "@hearth/auth/testing";
import { SettingsService } from "@hearth/proto/settings/v1";
import { implement, type ServiceRoles } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { needs } from "../index.ts";
import { startServer } from "../../test/support/start-server.ts";

const DELETE = "/settings.v1.SettingsService/Delete";

async function startGuarded() {
  const { logger, events } = memoryLogger();
  const registry = new MetricRegistry();
  const rights = { tenants: ["shop"], roles: ["edit"] } as const;
  const { auth } = testAuth(
    { tokens: { ann: rights }, anonymous: rights },
    { clock: new ManualClock(), logger, registry },
  );
  const roles = {
    get: "read",
    set: "edit",
    delete: { role: "edit", target: ({ name }: { name: string }) => name },
  } as const;
  const server = await startServer({
    auth,
    services: [implement(SettingsService, { delete: () => ({}) }, { roles })],
    routes: [
      (app) =>
        void app
          .post("/change", needs("edit"), (_, reply) => reply.code(400).send())
          .post("/sign-in", needs("none"), () => ""),
    ],
  });
  const session = {
    type: "token",
    sha256: hashToken(testToken("ann")),
    expiresUnixMs: Number.MAX_SAFE_INTEGER,
  } as const;
  const credentials = {
    nothing: {},
    bearer: { authorization: `Bearer ${testToken("ann")}` },
    basic: { authorization: `Basic ${btoa(`:${testToken("ann")}`)}` },
    cookie: { cookie: `${SESSION_COOKIE}=${encodeSession(session, auth.secrets.current, seededRandom(1))}` },
  };
  const post = (
    path: string,
    sentAs: keyof typeof credentials,
    more: object = {},
  ): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const headers = {
        host: "hearth.corp",
        "content-type": "application/json",
        ...credentials[sentAs],
        ...more,
      };
      request(server.baseUrl + path, { method: "POST", headers }, (response) =>
        resolve(response.resume().statusCode),
      )
        .on("error", reject)
        .end('{"name":"theme"}');
    });
  return { ...server, events, registry, post };
}

describe("a port for clients", () => {
  it("doesn't start with a route that declares no role, even without authentication", async () => {
    const started = startServer({ routes: [(app) => void app.get("/new", () => "")] });
    await expect(started).rejects.toThrow("the route /new declares no role");
  });

  it("doesn't start with a method that declares no role", async () => {
    const roles: ServiceRoles = { get: "read", set: "edit" };
    const started = startServer({ services: [{ ...implement(SettingsService, {}), roles }] });
    await expect(started).rejects.toThrow(`the RPC ${DELETE} declares no role`);
  });

  it("audits changes with their target and outcome, and counts anonymous requests", async () => {
    await using server = await startGuarded();
    await server.post(DELETE, "bearer");
    await server.post("/settings.v1.SettingsService/Set", "basic");
    await server.post("/change", "nothing");
    expect(server.events.map(({ fields }) => fields)).toMatchObject([
      { identity: "token:ann", tenants: "shop", action: DELETE, target: "theme", outcome: "success" },
      { identity: "token:ann", outcome: "unimplemented" },
      { identity: "anonymous", action: "POST /change", outcome: "failure" },
    ]);
    expect((await server.registry.expose()).body).toContain('anonymous_requests_total{role="edit"} 1');
  });

  const OWN = { origin: "http://hearth.corp" };
  it.each([
    {
      rule: "a cookie works from the same origin, under any name",
      sentAs: "cookie",
      headers: OWN,
      status: 200,
    },
    {
      rule: "a cookie works behind a proxy",
      sentAs: "cookie",
      headers: { origin: "https://a.corp", "sec-fetch-site": "same-origin" },
      status: 200,
    },
    {
      rule: "a cookie fails from another site",
      sentAs: "cookie",
      headers: { origin: "http://evil.test" },
      status: 403,
    },
    {
      rule: "a cookie fails from another port",
      sentAs: "cookie",
      headers: { origin: "http://hearth.corp:81" },
      status: 403,
    },
    {
      rule: "a cookie fails from another scheme",
      sentAs: "cookie",
      headers: { ...OWN, "sec-fetch-site": "cross-site" },
      status: 403,
    },
    {
      rule: "a cookie fails from a sibling",
      sentAs: "cookie",
      headers: { "sec-fetch-site": "same-site" },
      status: 403,
    },
    {
      rule: "a cookie fails from a hidden origin",
      sentAs: "cookie",
      headers: { origin: "null" },
      status: 403,
    },
    {
      rule: "a bearer token works from anywhere",
      sentAs: "bearer",
      headers: { origin: "http://evil.test" },
      status: 200,
    },
    {
      rule: "Basic fails from another site",
      sentAs: "basic",
      headers: { origin: "http://evil.test" },
      status: 403,
    },
    { rule: "anonymous rights need a trusted name", sentAs: "nothing", headers: OWN, status: 403 },
    {
      rule: "signing in works under any name",
      sentAs: "nothing",
      path: "/sign-in",
      headers: OWN,
      status: 200,
    },
    {
      rule: "signing in fails from another site",
      sentAs: "nothing",
      path: "/sign-in",
      headers: { origin: "http://evil.test" },
      status: 403,
    },
  ] as const)("in a browser, $rule", async ({ sentAs, headers, status, ...row }) => {
    await using server = await startGuarded();
    expect(await server.post("path" in row ? row.path : DELETE, sentAs, headers)).toBe(status);
  });
});
