/** Signs in over HTTP, in process. test/ui/sign-in.ui.ts does it with a browser. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { type TestAuthFile, testAuth, testToken } from "@hearth/auth/testing";
import { defaultsOf } from "@hearth/config";
import { oidcSettings, openSignIn, uiRoutes } from "@hearth/console";
import { limitsSettings } from "@hearth/limits";
import { requestMetrics } from "@hearth/rpc";
import { systemClock, systemRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { createServer, defaultLimits, HealthStatus, needs } from "@hearth/server";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";
import { afterAll, describe, expect, it } from "@jest/globals";

import { CLIENT, startIdentityProvider } from "../../support/identity-provider.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

/** A proxy that ends TLS serves Hearth under this address. */
const PUBLIC_URL = "https://hearth.example.com/profiles/";
const VISIT = { "upgrade-insecure-requests": "1" };
const TEAMS = Array.from({ length: 300 }, (_, i) => `team-number-${i}`);
const FILE: TestAuthFile = {
  tokens: {
    reader: { tenants: ["shop"], roles: ["read"] },
    watcher: { tenants: "all", roles: ["monitor"] },
    old: { tenants: ["shop"], roles: ["read"], expires: "1970-01-01" },
  },
  groups: Object.fromEntries(
    ["devs", ...TEAMS].map((name) => [name, { tenants: ["shop"], roles: ["read"] }]),
  ),
};

const resources = new AsyncDisposableStack();
afterAll(() => resources.disposeAsync());

const provider = resources.use(
  await startIdentityProvider([`${PUBLIC_URL}oidc-callback`], {
    ann: [...Array.from({ length: 5000 }, (_, i) => `mailing-list-${i}`), "devs"],
    bob: ["sales"],
    cat: TEAMS,
  }),
);
const folder = temporaryFolder("sign-in");
resources.defer(() => folder.remove());
const settings = {
  ...defaultsOf(oidcSettings),
  issuerUrl: provider.issuerUrl,
  clientId: CLIENT.id,
  clientSecretFile: join(folder.path, "secret"),
  redirectUrls: [`${PUBLIC_URL}oidc-callback`],
};
writeFileSync(settings.clientSecretFile, `${CLIENT.secret}\n`);

const clock = new ManualClock();
const { logger, events } = memoryLogger();
const { auth } = testAuth(FILE, { clock, logger });
const deps = { auth, clock, logger, random: systemRandom, lacksSharedSecret: false };

async function listen(port: "public" | "admin", pathPrefix: string): Promise<string> {
  const routes = uiRoutes({
    signIn: await openSignIn(settings, deps),
    limits: { limitsFor: () => defaultsOf(limitsSettings) },
    multitenancyEnabled: true,
    baseUrl: "",
    hasViews: true,
    isAdminExclusive: false,
  });
  const limits = {
    limits: defaultLimits,
    readMaxBytes: 1 << 20,
    maxCallMs: 5000,
    gracefulShutdownTimeoutMs: 0,
  };
  const server = createServer(
    { host: "127.0.0.1", port: 0, pathPrefix, ...limits },
    {
      clock: systemClock,
      logger,
      metrics: requestMetrics(new MetricRegistry()),
      health: new HealthStatus(),
      services: [],
      routes: [routes[port], (app) => void app.get("/a/deep/page", needs("monitor"), () => "found")],
      callers: { multitenancyEnabled: true },
      auth,
    },
  );
  await resources.use(server).listen();
  return `http://127.0.0.1:${server.port}${pathPrefix}/`;
}

const url = await listen("public", "/profiles");

/** Keeps cookies, and follows no redirects. */
class Visitor {
  readonly cookies = new Map<string, string>();

  async send(path: string, init: { method?: string; body?: URLSearchParams; headers?: object } = {}) {
    const cookie = [...this.cookies].map((pair) => pair.join("=")).join("; ");
    const target = new URL(path.replace(PUBLIC_URL, url), url);
    const response = await fetch(target, {
      ...init,
      headers: { cookie, ...init.headers },
      redirect: "manual",
    });
    const setCookies = response.headers.getSetCookie();
    for (const [, name, value] of setCookies.map((line) => /^(.*?)=([^;]*)/u.exec(line)!))
      if (value) this.cookies.set(name!, value);
      else this.cookies.delete(name!);
    const location = new URL(response.headers.get("location") ?? "", target).href;
    return { status: response.status, text: await response.text(), location, setCookies };
  }

  signIn(token: string, { query = "", headers = {} } = {}) {
    const body = new URLSearchParams({ token: testToken(token) });
    return this.send(`sign-in${query}`, { method: "POST", body, headers });
  }

  /** Logs in at the provider, and returns the callback's URL without opening it. */
  async callbackFor(user: string, query = "", edit = (start: string) => start): Promise<string> {
    const loginPage = await this.send(edit((await this.send(`oidc-start${query}`)).location));
    const resumed = await this.send(`${loginPage.location}?user=${user}`);
    return (await this.send(resumed.location)).location;
  }

  async session(): Promise<Record<string, unknown>> {
    return JSON.parse((await this.send("ui/session")).text) as Record<string, unknown>;
  }
}

function lastAudit(): string {
  return JSON.stringify(events.at(-1));
}

describe("a token", () => {
  it("is exchanged for a cookie that lasts 12 hours and does not contain it", async () => {
    const visitor = new Visitor();
    const { location, setCookies } = await visitor.signIn("reader", {
      query: "?return=service%3Fservice%3Dcart",
    });
    expect(location).toBe(`${url}service?service=cart`);
    expect(setCookies).toEqual([
      expect.stringMatching(/^hearth_session=[\w-]+; Max-Age=43200; HttpOnly; SameSite=Lax$/u),
    ]);
    expect(setCookies[0]).not.toContain(testToken("reader"));
    expect(lastAudit()).toMatch(/token:reader.*sign in.*success/u);
    await clock.advance(12 * HOUR_MS - 1);
    expect(await visitor.session()).toEqual({
      type: "token",
      name: "reader",
      canSignOut: true,
      tenant: "shop",
      grants: [{ tenants: ["shop"], roles: ["read"] }],
      methods: ["token", "oidc"],
    });
    await clock.advance(1);
    expect(await visitor.session()).toMatchObject({ type: "anonymous", grants: [] });
    expect((await visitor.send("sign-in")).text).toContain("Your session has ended");
    expect(visitor.cookies.size).toBe(0);
  });

  it.each([{ "x-forwarded-proto": "https" }, { forwarded: "for=192.0.2.1;proto=https" }])(
    "gets a secure cookie behind a proxy that sends %j",
    async (headers) => {
      expect((await new Visitor().signIn("reader", { headers })).setCookies[0]).toContain("; Secure");
    },
  );

  it.each([
    ["wrong", /unknown.*sign in.*invalid_token/u],
    ["old", /token:old.*sign in.*expired_token/u],
  ])("that is %s is rejected and logged", async (token, line) => {
    expect(await new Visitor().signIn(token)).toMatchObject({ status: 401, setCookies: [] });
    expect(lastAudit()).toMatch(line);
  });

  it("is accepted neither in the URL, nor in a large form, nor from another site", async () => {
    const token = testToken("reader");
    const visitor = new Visitor();
    const large = new URLSearchParams({ token, more: "x".repeat(5000) });
    const responses = [
      await visitor.send(`sign-in?token=${token}`, { method: "POST" }),
      await visitor.send("sign-in", { method: "POST", body: large }),
      await visitor.signIn("reader", { headers: { origin: "http://127.0.0.1:1" } }),
    ];
    expect([responses.map(({ status }) => status), visitor.cookies.size]).toEqual([[400, 413, 403], 0]);
  });

  it.each([
    "https://evil.example",
    "//evil.example",
    "/\\evil.example",
    "\\\\evil.example",
    "/\t/evil.example",
    "javascript:alert(1)",
    "../other",
    "%2e%2e/other",
    "status?a\r\nSet-Cookie: a=b",
    "status?é",
  ])("leads to the start page instead of %j", async (wanted) => {
    const query = `?return=${encodeURIComponent(wanted)}`;
    expect(await new Visitor().signIn("reader", { query })).toMatchObject({ status: 303, location: url });
  });

  it("can be signed out, which is logged only if there was a session", async () => {
    const visitor = new Visitor();
    await visitor.signIn("reader");
    const count = events.length;
    for (let i = 0; i < 2; i++) await visitor.send("sign-out", { method: "POST" });
    expect([visitor.cookies.size, events.length - count]).toEqual([0, 1]);
    expect(lastAudit()).toMatch(/token:reader.*sign out/u);
  });
});

describe("a browser that opens a page", () => {
  it.each(["admin", "service?service=a%20b&q=x", "a/deep/page?x=/y"])("returns to %s", async (path) => {
    const visitor = new Visitor();
    const { location } = await visitor.send(path, { headers: VISIT });
    const { pathname, search } = new URL(location);
    expect(pathname).toBe("/profiles/sign-in");
    expect((await visitor.signIn("watcher", { query: search })).location).toBe(url + path);
  });

  it("reads which role is missing, whereas a program gets JSON", async () => {
    const visitor = new Visitor();
    expect((await visitor.send("admin", { headers: { accept: "text/html" } })).status).toBe(401);
    await visitor.signIn("reader");
    const page = await visitor.send("a/deep/page", { headers: VISIT });
    expect(page.status).toBe(403);
    expect(page.text).toMatch(/<base href="..\/..\/">.*The token reader does not have the role monitor/su);
    expect(JSON.parse((await visitor.send("admin")).text)).toMatchObject({ code: "permission_denied" });
  });

  it("can sign in on the admin port, where OIDC needs a redirect URL of its own", async () => {
    const adminUrl = await listen("admin", "");
    const visitor = new Visitor();
    const form = await visitor.send((await visitor.send(adminUrl, { headers: VISIT })).location);
    expect(form.text).toMatch(/data-page="[^"]*sign-in/u);
    expect(form.text).not.toContain("oidc-start");
    const body = new URLSearchParams({ token: testToken("watcher") });
    const { location } = await visitor.send(`${adminUrl}sign-in`, { method: "POST", body });
    expect([location, (await visitor.send(location)).status]).toEqual([adminUrl, 200]);
    const headers = { "x-forwarded-host": "hearth.example.com" };
    expect((await visitor.send(`${adminUrl}sign-in`, { headers })).text).toContain(`${PUBLIC_URL}oidc-start`);
  });
});

describe("OIDC", () => {
  it("recovers when a provider that was down comes back", async () => {
    provider.isDown = true;
    const fresh = await listen("public", "");
    expect((await new Visitor().send(`${fresh}oidc-start`)).status).toBe(503);
    expect(lastAudit()).toContain("provider_unavailable");
    provider.isDown = false;
    expect((await new Visitor().send(`${fresh}oidc-start`)).location).toContain(provider.issuerUrl);
  });

  it("gives a user with 5,000 groups a small cookie for an hour", async () => {
    const visitor = new Visitor();
    const { location, setCookies } = await visitor.send(await visitor.callbackFor("ann", "?return=status"));
    expect(location).toBe(`${url}status`);
    expect(setCookies.at(-1)).toMatch(
      /^hearth_session=[\w-]{1,300}; Max-Age=3600; HttpOnly; Secure; SameSite=Lax$/u,
    );
    expect(lastAudit()).toMatch(/user:http:[^#]+#ann.*ann@example.com.*sign in.*groups=devs.*success/u);
    expect(await visitor.session()).toMatchObject({ type: "user", name: "ann@example.com", tenant: "shop" });
    await clock.advance(HOUR_MS);
    expect(await visitor.session()).toMatchObject({ type: "anonymous" });
  });

  it.each([
    ["bob", "None of your groups", "no_group"],
    ["cat", "Too many of your groups", "too_many_groups"],
  ])("tells %s why there is no session", async (user, message, reason) => {
    const visitor = new Visitor();
    const { status, text } = await visitor.send(await visitor.callbackFor(user));
    expect([status, visitor.cookies.has("hearth_session")]).toEqual([403, false]);
    expect(text).toContain(message);
    expect(lastAudit()).toContain(reason);
  });

  it("rejects a replayed code, even with a copy of the cookie", async () => {
    const [visitor, thief] = [new Visitor(), new Visitor()];
    const callback = await visitor.callbackFor("ann");
    thief.cookies.set("hearth_sign_in", visitor.cookies.get("hearth_sign_in")!);
    const responses = [
      await visitor.send(callback),
      await visitor.send(callback),
      await thief.send(callback),
    ];
    expect([responses.map(({ status }) => status), thief.cookies.size]).toEqual([[303, 400, 401], 0]);
    expect(lastAudit()).toContain("invalid_grant");
  });

  it("rejects somebody else's code, with their state or with one's own", async () => {
    const victim = new Visitor();
    const own = new URL(await victim.callbackFor("bob"));
    const foreign = new URL(await new Visitor().callbackFor("ann"));
    own.searchParams.set("code", foreign.searchParams.get("code")!);
    expect([(await victim.send(foreign.href)).status, (await victim.send(own.href)).status]).toEqual([
      400, 401,
    ]);
  });

  it("rejects an ID token with another nonce", async () => {
    const visitor = new Visitor();
    const callback = await visitor.callbackFor("ann", "", (start) => start.replace("nonce=", "nonce=x"));
    expect((await visitor.send(callback)).status).toBe(401);
    expect(lastAudit()).toContain("nonce");
  });

  it("rejects a callback after ten minutes", async () => {
    const visitor = new Visitor();
    const callback = await visitor.callbackFor("ann");
    await clock.advance(600_000);
    expect((await visitor.send(callback)).status).toBe(400);
  });

  it("keeps the cookie for the trip below 4 KB, however long the link is", async () => {
    const { setCookies } = await new Visitor().send(`oidc-start?return=status%3F${"x".repeat(5000)}`);
    expect(setCookies[0]!.length).toBeLessThan(4096);
  });
});

describe("the start", () => {
  it.each([
    [{ auth: undefined }, "needs -auth.file"],
    [{ lacksSharedSecret: true }, "needs -auth.secret-file"],
  ])("fails if OIDC cannot work with %j", async (change, message) => {
    await expect(openSignIn(settings, { ...deps, ...change })).rejects.toThrow(message);
  });

  it("warns if other processes will not know a session", async () => {
    await openSignIn(defaultsOf(oidcSettings), { ...deps, lacksSharedSecret: true });
    expect(lastAudit()).toContain("set -auth.secret-file");
  });

  it.each([
    [{ issuerUrl: "http://login.example.com" }, "issuer-url"],
    [{ issuerUrl: "" }, "issuer-url"],
    [{ clientId: "" }, "client-id"],
    [{ clientSecret: "both" }, "client-secret"],
    [{ redirectUrls: [] }, "redirect-url"],
    [{ redirectUrls: [PUBLIC_URL] }, "redirect-url"],
  ])("rejects the settings %j", (change, flag) => {
    expect(oidcSettings.check({ ...settings, ...change })).toEqual([
      expect.stringContaining(`-auth.oidc.${flag} `),
    ]);
  });
});
