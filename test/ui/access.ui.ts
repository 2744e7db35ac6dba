import { MINUTE_MS } from "@hearth/runtime/time-units";
import { afterAll, beforeAll, describe, expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { pushProfiles } from "../../demo/push.ts";
import { Shop } from "../../demo/shop/shop.ts";
import {
  accessibilityFindings,
  browserTest,
  eventually,
  nightlyTest,
  NOW_UNIX_MS,
  requestsOf,
  saveScreenshot,
  settle,
  startServer,
  type TestServer,
} from "./harness/index.ts";
import { startProxy } from "./harness/proxy.ts";
import { openScreen, SCREEN_NAMES } from "./harness/screens.ts";
import { choose, paramOf } from "./page-actions.ts";

const START_TIMEOUT_MS = 120_000;

for (const screen of SCREEN_NAMES) {
  browserTest(`${screen} stays below the path prefix of a proxy`, async (ui) => {
    const proxy = ui.use(await startProxy(ui.shopUrl, { prefix: "/tools/profiles" }));
    const page = await openScreen(ui, screen, { server: proxy });
    const links = await page.evaluate(() => Array.from(document.links, (link) => link.href));
    const urls = [page.url(), ...links, ...requestsOf(page).map((request) => request.url())];
    expect(urls.filter((url) => url.startsWith("http:") && !url.startsWith(`${proxy.url}/`))).toEqual([]);
  });
}

describe("with multi-tenancy and -server.path-prefix", () => {
  let started: TestServer;
  let server: { url: string };

  beforeAll(async () => {
    started = await startServer(["-auth.multitenancy-enabled=true", "-server.path-prefix=/hearth"]);
    server = { url: `${started.url}/hearth` };
    const profiles = new Shop(NOW_UNIX_MS).profilesBetween(NOW_UNIX_MS - 20 * MINUTE_MS, NOW_UNIX_MS);
    for (const [tenant, name] of Object.entries({ acme: "cart", globex: "ledger" }))
      await pushProfiles(
        server.url,
        profiles.filter(({ service }) => service === name),
        { tenant },
      );
  }, START_TIMEOUT_MS);
  afterAll(async () => started[Symbol.asyncDispose]());

  browserTest("a dialog asks for the tenant, which is remembered and can be switched", async (ui) => {
    ui.allowErrors(/status of 40[01]/u);
    const page = await ui.open("", { server });
    await enterTenant(page, "a/b");
    await page.getByRole("dialog").getByRole("alert").waitFor();
    await saveScreenshot(page, "tenant-dialog");
    expect(await accessibilityFindings(page)).toEqual([]);

    await enterTenant(page, "acme");
    await expectOnlyService(page, "cart");
    await page.reload();
    await expectOnlyService(page, "cart");

    const otherTab = await page.context().newPage();
    await otherTab.goto("./");
    await otherTab.getByRole("button", { name: "Tenant acme" }).click();
    await enterTenant(otherTab, "globex");
    await expectOnlyService(otherTab, "ledger");

    await page.bringToFront();
    await page.reload();
    await expectOnlyService(page, "cart");
    await choose(page, "cart");
    await choose(page, "Copy link");
    expect(await page.evaluate(() => navigator.clipboard.readText())).toContain("tenant=acme");
  });

  nightlyTest("Back returns to the tenant from before a switch", async (ui) => {
    const page = await ui.open("?tenant=acme", { server });
    await choose(page, "Server");
    await choose(page, "Tenant acme");
    await enterTenant(page, "globex");
    await page.getByRole("button", { name: "Tenant globex" }).waitFor();
    await page.goBack();
    await expectOnlyService(page, "cart");
    expect(paramOf(page, "tenant")).toBe("acme");
  });

  nightlyTest("the page of deletions keeps its tenant in its URL too", async (ui) => {
    const page = await ui.open("deletions?tenant=acme", { server });
    await choose(page, "Tenant acme");
    await enterTenant(page, "globex");
    await page.getByRole("button", { name: "Tenant globex" }).waitFor();
    expect(page.url()).toBe(`${server.url}/deletions?tenant=globex`);
  });

  nightlyTest("the page explains an invalid tenant header", async (ui) => {
    ui.allowErrors(/status of 401/u);
    const page = await ui.open("", { server, context: { extraHTTPHeaders: { "X-Scope-OrgID": "a/b" } } });
    expect(await page.getByRole("alert").innerText()).toContain("tenant");
  });

  nightlyTest("an authenticating proxy chooses the tenant without a dialog", async (ui) => {
    const proxy = ui.use(await startProxy(started.url, { authenticates: true }));
    const context = { httpCredentials: { username: "globex", password: "secret" } };
    const page = await ui.open("hearth/?tenant=acme", { server: proxy, context });
    await expectOnlyService(page, "ledger");
    expect(await page.getByRole("button", { name: /tenant/iu }).count()).toBe(0);
    await page.getByText("The link is for the tenant acme, but you can only see globex.").waitFor();
    expect(paramOf(page, "tenant")).toBe("globex");

    await page.getByRole("table").getByRole("link", { name: "ledger" }).click();
    await page.getByText("book.(*Book).Post").first().waitFor();
    expect(new URL(page.url()).pathname).toBe("/hearth/service");
  });
});

async function enterTenant(page: Page, tenant: string): Promise<void> {
  await page.getByLabel("Tenant ID").fill(tenant);
  await page.keyboard.press("Enter");
}

/**
 * Checks that the page mentions only the service `name`. The check covers the whole page, because
 * the other tenant's service could also be left over in the list of arrivals.
 */
async function expectOnlyService(page: Page, name: string): Promise<void> {
  await settle(page);
  await eventually(async () => {
    const text = await page.locator("body").innerText();
    expect(new Set(text.match(/cart|ledger/gu))).toEqual(new Set([name]));
  });
}
