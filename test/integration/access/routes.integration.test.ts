/** Walks every route that a real server has registered, with every kind of credentials. */
import { readFileSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { authFileText, testToken } from "@hearth/auth/testing";
import { mapAhead } from "@hearth/runtime";
import type { DeclaredRoute } from "@hearth/server";
import { type RequiredRole, ROLES } from "@hearth/tenancy";

import { operations, responseProblems } from "../../conformance/openapi/description.ts";
import { waitUntil } from "../../support/wait-until.ts";
import {
  bearer,
  declaredRoutes,
  type GuardedServer,
  startGuardedServer,
  TENANT,
  TOKENS,
} from "./guarded-server.ts";
import { type RawResponse, type Attempt, attemptsFor, RawClient } from "./protocols.ts";
import { ROLES_PAGE, rolesPage } from "./roles-page.ts";

const TIMEOUT_MS = 180_000;
const DELETE_TENANT = "/hearth.deletion.v1.ProfileDeletionService/DeleteTenant";

interface Credentials {
  readonly name: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The status of a rejection, and the roles that are not rejected. */
  readonly status: 401 | 403;
  readonly roles: readonly RequiredRole[];
}

const CREDENTIALS: readonly Credentials[] = [
  { name: "no credentials", headers: {}, status: 401, roles: [] },
  { name: "a wrong token", headers: bearer("wrong"), status: 401, roles: [] },
  { name: "an expired token", headers: bearer("expired"), status: 401, roles: [] },
  { name: "another tenant's token", headers: bearer("foreign"), status: 403, roles: [] },
  ...ROLES.map((role) => ({
    name: `the role ${role}`,
    // Pushes come from SDKs, which send Basic authentication.
    headers: role === "write" ? { authorization: `Basic ${btoa(`any:${testToken(role)}`)}` } : bearer(role),
    status: 403 as const,
    roles: role === "operate" ? [role, "monitor" as const] : [role],
  })),
];

let server: GuardedServer;
const routes: Record<"client" | "admin", DeclaredRoute[]> = { client: [], admin: [] };
const acceptsGet = new Set<string>();

beforeAll(async () => {
  server = await startGuardedServer();
  for (const port of ["client", "admin"] as const) routes[port] = await declaredRoutes(server.urls[port]);
  for (const { method, path } of routes.client) {
    const url = `${server.urls.client}${path}?connect=v1&encoding=json&message={}`;
    if (method === "RPC" && (await fetch(url)).status !== 405) acceptsGet.add(path);
  }
}, TIMEOUT_MS);

afterAll(async () => server[Symbol.asyncDispose]());

function attemptsOn(port: keyof typeof routes): (Attempt & { readonly role: RequiredRole })[] {
  return routes[port].flatMap((route) =>
    attemptsFor(route, acceptsGet.has(route.path)).map((attempt) => ({ ...attempt, role: route.role })),
  );
}

async function call(path: string, headers: object, body: object = {}) {
  const response = await fetch(server.urls.client + path, {
    method: "POST",
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify(body),
  });
  return { status: response.status, text: await response.text() };
}

async function metrics(): Promise<string> {
  return (await fetch(`${server.urls.admin}/metrics`, { headers: bearer("monitor") })).text();
}

function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  return waitUntil(async () => isDone(), {
    timeoutMs: TIMEOUT_MS,
    what: () => `${what}\n${server.process.logs}`,
  });
}

describe("the declarations", () => {
  it("are those in docs/reference/roles.md; run `npm run generate -- roles`", () => {
    expect(readFileSync(ROLES_PAGE, "utf8")).toBe(rolesPage(routes.client));
  });

  it("are the same on both ports, except for the start page", () => {
    expect(routes.client).toEqual(expect.arrayContaining(routes.admin.filter(({ path }) => path !== "/")));
  });

  it("let unauthenticated clients, readers and monitors call only what has no side effects", () => {
    const changing = routes.client
      .filter(({ role }) => ["none", "read", "monitor"].includes(role))
      .filter(({ method, path }) => !["GET", "HEAD"].includes(method) && !acceptsGet.has(path))
      .map(({ path }) => path);
    // These change nothing on the server either, although their definitions don't say so.
    const harmless =
      /^\/(?:sign-(?:in|out)$|mcp$|grpc\.health\.|vcs\.v1\.VCSService\/Github)|\/WatchArrivals$/u;
    expect(changing.filter((path) => !harmless.test(path))).toEqual([]);
  });
});

it(
  "docs/reference/openapi.yaml describes every rejection, and each route that needs a role has both",
  async () => {
    const open = new Set(
      routes.client
        .filter(({ role }) => role === "none")
        .map(({ method, path }) => `${method === "RPC" ? "POST" : method} ${path}`),
    );
    const problems: string[] = [];
    for (const operation of operations) {
      const { route, responses, requestBody } = operation;
      if (!open.has(route) && !(responses["401"] && responses["403"])) problems.push(`${route}: 401 or 403`);
      // A stream's rejection is its last message.
      if (requestBody?.content["application/connect+json"]) continue;
      const [method = "", path = ""] = route.split(" ");
      for (const headers of [{}, bearer("foreign"), { origin: "http://evil.test" }]) {
        const response = await fetch(`${server.urls.client}${path}?verbose`, {
          method,
          redirect: "manual",
          headers: { ...headers, "x-scope-orgid": TENANT, "content-type": "application/json" },
          ...(method === "POST" && { body: "{}" }),
        });
        if (![401, 403].includes(response.status)) await response.body?.cancel();
        else if (!responses[response.status]) problems.push(`${route}: ${response.status}`);
        else
          problems.push(...(await responseProblems(operation, response)).map((text) => `${route}: ${text}`));
      }
    }
    expect(problems).toEqual([]);
  },
  TIMEOUT_MS,
);

describe.each(["client", "admin"] as const)("on the %s port, every route and protocol", (port) => {
  it.each(CREDENTIALS)(
    "applies its role to $name",
    async ({ headers, status, roles }) => {
      using client = new RawClient(server.urls[port]);
      const check = async (attempt: Attempt & { role: RequiredRole }) => {
        const { role, method, path, protocol, isHttp2 } = attempt;
        const response = await client.send(attempt, { ...headers, "x-scope-orgid": TENANT });
        const isAllowed = role === "none" || roles.includes(role);
        const isRight = isAllowed
          ? response.outcome === "admitted" && !response.text.includes("no org id")
          : isClearRejection(response, attempt, status);
        return isRight ? [] : [{ method, path, protocol, isHttp2, role, text: response.text.slice(0, 500) }];
      };
      const attempts = attemptsOn(port);
      expect(attempts.length).toBeGreaterThan(100);
      expect((await Array.fromAsync(mapAhead(attempts, 8, check))).flat()).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    "rejects a request before its body has arrived",
    async () => {
      using client = new RawClient(server.urls[port]);
      const attempts = attemptsOn(port).filter(({ role, body }) => role !== "none" && body);
      const responses = await Array.fromAsync(
        mapAhead(attempts, 8, (attempt) => client.send(attempt, {}, true)),
      );
      expect(new Set(responses.map(({ outcome }) => outcome))).toEqual(new Set([401]));
    },
    TIMEOUT_MS,
  );
});

function isClearRejection(
  { outcome, headers, text }: RawResponse,
  { method, role }: Attempt & { role: RequiredRole },
  status: number,
): boolean {
  return (
    outcome === status &&
    headers["cache-control"] === "private, no-store" &&
    !/^basic/iu.test(headers["www-authenticate"] ?? "") &&
    (status === 401 || method === "HEAD" || text.includes(`does not have the role ${role}`))
  );
}

describe("a guarded server", () => {
  it("stores a push under the token's only tenant", async () => {
    const pushed = await fetch(`${server.urls.client}/ingest?name=cart`, {
      method: "POST",
      headers: bearer("write"),
      body: "main 1",
    });
    const ask = async (token: string) =>
      (await call("/querier.v1.QuerierService/GetProfileStats", bearer(token))).text;
    expect([pushed.status, await ask("read"), await ask("foreign")]).toEqual([
      200,
      expect.stringContaining('"dataIngested":true'),
      expect.not.stringContaining('"dataIngested":true'),
    ]);
  });

  it.each(["shop|ads", "ads", "shop:x|ads"])(
    "rejects a query for %s with a token for one of them",
    async (tenants) => {
      const headers = { ...bearer("read"), "x-scope-orgid": tenants };
      expect(await call("/querier.v1.QuerierService/ProfileTypes", headers)).toMatchObject({ status: 403 });
    },
  );

  it.each(["/%69ngest", "//ingest", "/ready/../ingest", "/push.v1.PusherService/%50ush"])(
    "is not fooled by the path %s",
    async (path) => {
      using client = new RawClient(server.urls.client);
      const attempt = {
        protocol: "",
        isHttp2: true,
        method: "POST",
        path,
        contentType: "application/proto",
        body: new Uint8Array(),
      };
      expect((await client.send(attempt, bearer("read"))).text).toMatch(/":status":40[34]/u);
    },
  );

  it("leaves no trace of the tenant of a rejected push", async () => {
    for (const headers of [{}, bearer("wrong"), bearer("write"), bearer("monitor")])
      for (const path of ["/ingest?name=a", "/push.v1.PusherService/Push"])
        for (const type of ["application/json", "text/unknown"])
          await call(path, { ...headers, "x-scope-orgid": "intruder", "content-type": type });
    expect(await metrics()).not.toContain("intruder");
  });

  it("keeps the reasons of readiness from unauthenticated clients", async () => {
    const ready = (path: string, headers: Record<string, string>) =>
      fetch(server.urls.client + path, { headers });
    const rejected = await ready("/ready?verbose", {});
    expect([rejected.status, rejected.headers.has("www-authenticate")]).toEqual([401, true]);
    expect(await (await ready("/ready", { accept: "application/json" })).json()).toEqual({ ready: true });
    expect(await (await ready("/ready?verbose", bearer("monitor"))).json()).toHaveProperty("checks");
  });

  it("lets a remote caller with the role delete, and records who it really was", async () => {
    const headers = { ...bearer("foreign"), "x-forwarded-for": "203.0.113.7" };
    const { text } = await call(DELETE_TENANT, headers, { reason: "a test", requestedBy: "somebody else" });
    expect(JSON.parse(text)).toMatchObject({ deletion: { requestedBy: "token:foreign" } });
    const line = `component=audit msg=request identity=token:foreign address=127.0.0.1 forwardedFor=203.0.113.7 tenants=ads action=${DELETE_TENANT} target="the whole tenant" outcome=success`;
    await until("the audit log has the deletion", () => server.process.logs.includes(line));
    expect(server.process.logs).not.toMatch(/hearth_[\da-f]{8}/u);
  });

  it("records who has accepted a release, and who has undone that", async () => {
    const release = { serviceName: "cart", version: "2.0" };
    const [accept, undo] = ["AcceptRelease", "UndoAcceptance"].map(
      (name) => `/hearth.v1.AnalysisService/${name}`,
    );
    const { text } = await call(accept!, bearer("edit"), { ...release, note: "why" });
    expect(JSON.parse(text)).toMatchObject({ acceptance: { acceptedBy: "token:edit" } });
    await call(undo!, bearer("edit"), release);
    const target = JSON.stringify('service="cart" version="2.0"');
    for (const action of [accept, undo]) {
      const line = `identity=token:edit address=127.0.0.1 tenants=${TENANT} action=${action} target=${target} outcome=success`;
      await until(`the audit log has ${line}`, () => server.process.logs.includes(line));
    }
  });

  it(
    "records what it has understood, however a request is padded",
    async () => {
      const padding = Array.from({ length: 3 }, (_, i) => `a${i}!="${"x".repeat(2700)}",`).join("");
      const selector = `${" ".repeat(9000)}{${padding} service_name = 'payroll'}`;
      await call(DELETE_TENANT.replace(/Tenant$/u, "Profiles"), bearer("foreign"), {
        selector,
        dryRun: true,
      });
      const body = new URLSearchParams({ padding: "x".repeat(1100), remove: "node-7", "current-term": "1" });
      await (
        await fetch(`${server.urls.admin}/metastore-nodes`, {
          method: "POST",
          headers: bearer("operate"),
          body,
        })
      ).text();
      await until("the audit log has both", () => server.process.logs.includes('target="remove node-7"'));
      expect(server.process.logs).toMatch(/\{service_name=\\"payroll\\", a0.*… \(cut from \d+ characters\)/u);
    },
    TIMEOUT_MS,
  );

  it.each([
    { token: "read", want: TENANT },
    { token: "wrong", want: null },
  ])("names the tenant that the token $token implies: $want", async ({ token, want }) => {
    const response = await fetch(`${server.urls.client}/querier.v1.QuerierService/ProfileTypes`, {
      method: "POST",
      headers: { ...bearer(token), "content-type": "application/json" },
      body: "{}",
    });
    await response.text();
    expect(response.headers.get("x-hearth-tenant")).toBe(want);
  });

  it(
    "ends the streams of a revoked token, and survives a broken file",
    async () => {
      const stream = await fetch(`${server.urls.client}/hearth.v1.ArrivalsService/WatchArrivals`, {
        method: "POST",
        headers: { ...bearer("read"), "content-type": "application/connect+proto" },
        body: new Uint8Array(5),
      });
      const { read: _, ...others } = TOKENS;
      server.writeTokens(authFileText({ tokens: others }));
      await stream.text();
      expect(await call("/querier.v1.QuerierService/ProfileTypes", bearer("read"))).toMatchObject({
        status: 401,
      });

      server.writeTokens("tokens: [");
      await until("the reload has failed", async () =>
        (await metrics()).includes('reload_successful{file="tokens"} 0'),
      );
      expect(await call("/querier.v1.QuerierService/ProfileTypes", bearer("foreign"))).toMatchObject({
        status: 200,
      });
    },
    TIMEOUT_MS,
  );
});
