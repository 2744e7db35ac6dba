import { exec } from "node:child_process";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

import { authFileText, type TestAuthFile, testToken } from "@hearth/auth/testing";
import { freePorts } from "@hearth/testing";
import { afterAll, beforeAll, expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { CLIENT, startIdentityProvider } from "../support/identity-provider.ts";
import { longPushTimeouts, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import {
  accessibilityFindings,
  browserTest,
  eventually,
  nightlyTest,
  type OpenOptions,
  saveScreenshot,
  type UiDriver,
} from "./harness/index.ts";
import { startProxy } from "./harness/proxy.ts";
import { choose } from "./page-actions.ts";

const LINK = "service?service=cart&find=buy";
const FILE = {
  tokens: {
    agent: { tenants: ["shop"], roles: ["write"] },
    reader: { tenants: ["shop"], roles: ["read"] },
    leaver: { tenants: ["shop"], roles: ["read"] },
    watcher: { tenants: "all", roles: ["monitor"] },
    janitor: { tenants: ["shop"], roles: ["delete"] },
  },
  groups: {
    devs: { tenants: ["shop"], roles: ["read", "edit"] },
    guests: { tenants: ["ads"], roles: ["read"] },
  },
} satisfies TestAuthFile;

const resources = new AsyncDisposableStack();
const folder = temporaryFolder("sign-in");
const authFile = join(folder.path, "auth.yaml");
/** The server has a path prefix, and is behind a proxy that adds another one. */
let server: { readonly url: string };

function writeAuthFile(content: TestAuthFile): void {
  writeFileSync(`${authFile}.new`, authFileText(content));
  renameSync(`${authFile}.new`, authFile);
}

function push(token: string): Promise<Response> {
  return fetch(`${server.url}/ingest?name=cart&from=now-1m`, {
    method: "POST",
    headers: { authorization: `Bearer ${testToken(token)}`, "user-agent": "cart-agent/1.0" },
    body: "com/acme/Cart.main;com/acme/Cart.buy 7",
  });
}

beforeAll(async () => {
  resources.defer(() => folder.remove());
  const [http = 0, rpc = 0] = await freePorts(2);
  const proxy = resources.use(await startProxy(`http://127.0.0.1:${http}`, { prefix: "/tools" }));
  server = { url: `${proxy.url}/hearth` };
  const redirectUrl = `${server.url}/oidc-callback`;
  const provider = resources.use(
    await startIdentityProvider([redirectUrl], { ann: ["devs", "guests"], bob: ["sales"] }),
  );
  writeAuthFile(FILE);
  const started = await ServerProcess.start({
    dir: folder.path,
    ports: { http, rpc },
    env: { HEARTH_AUTH_OIDC_CLIENT_SECRET: CLIENT.secret },
    flags: [
      ...longPushTimeouts,
      "-server.path-prefix=/hearth",
      "-auth.multitenancy-enabled=true",
      `-auth.file=${authFile}`,
      "-auth.reload-period=50ms",
      `-auth.oidc.issuer-url=${provider.issuerUrl}`,
      `-auth.oidc.client-id=${CLIENT.id}`,
      `-auth.oidc.redirect-url=${redirectUrl}`,
    ],
  });
  resources.defer(() => started.kill("SIGKILL"));
  for (const token of ["agent", "wrong", "wrong", "reader"]) await push(token);
}, 120_000);

afterAll(() => resources.disposeAsync());

function open(ui: UiDriver, path: string, options: OpenOptions = {}): Promise<Page> {
  return ui.open(path, { server, nowUnixMs: Date.now(), ...options });
}

async function signIn(page: Page, token: string): Promise<void> {
  await page.getByLabel("Token").fill(testToken(token));
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
}

async function signInAtProvider(ui: UiDriver, page: Page, user: string): Promise<void> {
  ui.allowErrors(/third-party request: http:\/\/localhost:/u);
  await page.getByRole("link", { name: "single sign-on" }).click();
  await page.getByRole("link", { name: user }).click();
}

const flameGraph = (page: Page) => page.getByRole("application", { name: "Flame graph" });

browserTest("OIDC leads back to the link and to the user's tenants, and a code works once", async (ui) => {
  const page = await open(ui, `${LINK}&tenant=shop`);
  await saveScreenshot(page, "sign-in");
  expect(await accessibilityFindings(page)).toEqual([]);
  const request = page.waitForRequest(/oidc-callback\?/u);
  await signInAtProvider(ui, page, "ann");
  await flameGraph(page).waitFor();
  expect(page.url()).toBe(`${server.url}/${LINK}&tenant=shop`);
  expect(await page.locator(".owners > button").isEnabled()).toBe(true);
  expect(await page.context().cookies(page.url())).toMatchObject([
    { name: "hearth_session", path: "/tools/hearth", httpOnly: true, sameSite: "Lax" },
  ]);

  await choose(page, "Tenant shop");
  await page.getByRole("dialog").waitFor();
  expect(await page.locator("dialog > div button").allInnerTexts()).toEqual(["ads", "shop"]);
  await saveScreenshot(page, "sign-in-tenants");
  await choose(page, "ads");
  await choose(page, "ann@example.com");
  await page.getByText("Roles: read", { exact: true }).waitFor();
  await saveScreenshot(page, "sign-in-account");
  await choose(page, "Sign out");
  await page.getByLabel("Token").waitFor();

  ui.allowErrors(/status of 400.*oidc-callback/u);
  await page.goto((await request).url());
  expect(await page.getByRole("alert").innerText()).toContain("already used");
  expect(await page.context().cookies(page.url())).toEqual([]);
});

nightlyTest("a user without a matching group is told so", async (ui) => {
  ui.allowErrors(/status of 403.*oidc-callback/u);
  const page = await open(ui, "", { size: "phone", theme: "dark" });
  await signInAtProvider(ui, page, "bob");
  await page.getByText("None of your groups has access").waitFor();
  await saveScreenshot(page, "sign-in-no-group");
});

browserTest("a reader sees only what the role allows, and copies no secret", async (ui) => {
  const page = await open(ui, LINK, { size: "medium" });
  await signIn(page, "reader");
  await flameGraph(page).click({ position: { x: 20, y: 30 }, button: "right" });
  expect(await page.getByRole("menu").innerText()).not.toContain("my code");
  await page.keyboard.press("Escape");
  expect(await page.locator(".owners > button").isEnabled()).toBe(false);
  await saveScreenshot(page, "sign-in-reader");

  await choose(page, "Export");
  await choose(page, "Copy as curl");
  const command = await page.evaluate(() => navigator.clipboard.readText());
  expect(command).not.toContain("hearth_");
  // The proxy runs in this process, so the command must not block it.
  const env = { ...process.env, HEARTH_TOKEN: testToken("reader") };
  expect((await promisify(exec)(command, { env })).stdout).toContain("Cart.buy");

  // The token implies the tenant here, but that of somebody who gets the link may not.
  expect(page.url()).toContain("tenant=shop");

  await page.goto("status");
  await page.getByText("its agent may lack a valid token").waitFor();
  expect(await page.locator(".server-nav, .stages").count()).toBe(0);
  expect(await page.locator(".send pre").innerText()).toContain("Bearer $HEARTH_TOKEN");
  await saveScreenshot(page, "sign-in-reader-server");

  await page.goto(`${LINK}&tenant=ads`);
  await page.getByText("does not have the role read in the tenant ads").waitFor();
  await saveScreenshot(page, "sign-in-foreign-tenant");
  ui.allowErrors(/status of 403.*compaction/u);
  await page.goto("compaction");
  await page.getByText("The token reader does not have the role monitor").waitFor();
  await saveScreenshot(page, "sign-in-forbidden-page");
});

nightlyTest("operators return to their page, and see rejected pushes but no forms", async (ui) => {
  const page = await open(ui, "metastore-nodes");
  await signIn(page, "watcher");
  await page.getByRole("button", { name: "watcher" }).waitFor();
  await page.getByText("Changing the group needs the role operate").waitFor();
  expect(page.url()).toBe(`${server.url}/metastore-nodes`);
  expect(await page.locator("form, main button, th:text-is('Actions')").count()).toBe(0);
  expect(await page.locator(".server-nav").innerText()).not.toContain("Deletions");
  await saveScreenshot(page, "sign-in-monitor");

  await page.goto("status");
  const rejected = await page.getByRole("region", { name: "Unauthorized pushes" }).innerText();
  expect(rejected).toMatch(
    /Missing role \(token “reader”\).*Unknown or revoked token.*cart-agent\/1.0.*2 requests/su,
  );
  await saveScreenshot(page, "sign-in-rejected-pushes");
  expect(await accessibilityFindings(page)).toEqual([]);
  await page.goto("./");
  await page.getByText("The token watcher does not have the role read").waitFor();
  expect(await page.innerText("main")).not.toContain("Ask an operator");
  await choose(page, "See the server’s health");
  await page.getByRole("region", { name: "Processes" }).waitFor();

  await page.goto("sign-in?return=deletions");
  await signIn(page, "janitor");
  await page.getByRole("region", { name: "Earlier deletions" }).getByText("None").waitFor();
  await saveScreenshot(page, "sign-in-deletions");
});

nightlyTest("on a phone, the operator pages have the header of the views", async (ui) => {
  const page = await open(ui, "status", { size: "phone" });
  await signIn(page, "watcher");
  const account = page.getByRole("button", { name: "watcher" });
  const placesOf = async () => [await account.boundingBox(), await page.getByLabel("theme").boundingBox()];
  const want = await placesOf();
  await page.goto("metastore-nodes");
  await eventually(async () => expect(await placesOf()).toEqual(want));
});

nightlyTest("a forged cookie and foreign return addresses lead nowhere", async (ui) => {
  const page = await open(ui, "sign-in");
  for (const address of ["https://evil.example/", "//evil.example", "/\\evil.example"]) {
    await page.goto(`sign-in?return=${encodeURIComponent(address)}`);
    await signIn(page, "reader");
    await page.waitForURL(`${server.url}/`);
  }
  const [cookie] = await page.context().cookies(page.url());
  // An open page would notice the forged cookie by itself, and navigate while we do.
  await page.goto("about:blank");
  const { value } = cookie!;
  const forged = value.slice(0, 20) + (value[20] === "A" ? "B" : "A") + value.slice(21);
  await page.context().addCookies([{ ...cookie!, value: forged }]);
  expect((await page.request.get("ui/config")).status()).toBe(401);
  await page.goto(`${server.url}/`);
  await page.getByLabel("Token").waitFor();
});

browserTest("another site can neither use, replace nor end a session", async (ui) => {
  const form = (path: string) =>
    `<form method="post" action="${server.url}/${path}"><button name="token" value="${testToken("reader")}">${path}</button></form>`;
  const paths = ["ingest?name=evil", "sign-in", "sign-out"];
  const evil = createServer((_, response) =>
    response.setHeader("content-type", "text/html").end(paths.map(form).join("")),
  );
  await once(evil.listen(0, "127.0.0.1"), "listening");
  resources.defer(() => evil.close().closeAllConnections());
  ui.allowErrors(/status of 40[34]|third-party request/u);
  const page = await open(ui, "sign-in");
  await signIn(page, "agent");
  await page.getByText("The token agent does not have the role read").waitFor();

  // Another port of the same host counts as the same site, so the browser even sends the cookie.
  for (const host of ["127.0.0.1", "localhost"]) {
    for (const path of paths) {
      await page.goto(`http://${host}:${(evil.address() as AddressInfo).port}`);
      const [response] = await Promise.all([
        page.waitForResponse(`${server.url}/${path}`),
        choose(page, path),
      ]);
      expect([host, path, response.status()]).toEqual([host, path, 403]);
      await page.waitForURL(response.url());
    }
  }
  expect(await (await page.request.get("ui/session")).json()).toMatchObject({ name: "agent" });
});

nightlyTest("revoking a token ends its session in an open page, which comes back afterwards", async (ui) => {
  ui.allowErrors(/status of 401/u);
  const page = await open(ui, "status?from=now-2h");
  await signIn(page, "leaver");
  await page.getByRole("link", { name: "cart" }).waitFor();
  await page.locator('[aria-busy="true"]').first().waitFor({ state: "detached" });
  const { leaver: _, ...tokens } = FILE.tokens;
  writeAuthFile({ ...FILE, tokens });
  // Nothing but the stream of arrivals talks to the server now.
  await page.getByText("Your session has ended").waitFor();
  await signIn(page, "leaver");
  await page.getByText("This token is unknown or has been revoked").waitFor();
  await signIn(page, "reader");
  await eventually(async () => expect(page.url()).toBe(`${server.url}/status?from=now-2h&tenant=shop`));
});
