import { exec } from "node:child_process";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { freePorts } from "@hearth/testing";
import {
  accessibilityFindings,
  browserTest,
  eventually,
  nightlyTest,
  saveScreenshot,
  settle,
  sidewaysScrollers,
} from "./harness/index.ts";
import { choose, pushOneCore } from "./page-actions.ts";

const headline = (page: Page): Promise<string> => page.getByRole("heading", { level: 1 }).innerText();
const section = (page: Page, name: string): Promise<string> => page.getByRole("region", { name }).innerText();

browserTest("a rejected push and a component that is not ready appear without a reload", async (ui) => {
  // The page also polls the recording rules, which are in the bucket that this test takes away.
  ui.allowErrors(/503.*ListRuleStatuses/u);
  const server = await ui.startServer(["-validation.max-length-label-value=20"]);
  await pushOneCore(server.url, "cart");
  const page = await ui.open("status", { server });
  expect(await headline(page)).toBe("Everything works");
  expect(await section(page, "Last profile")).toMatch(
    /1 profile in the last minute\s+cart folded via ingest/u,
  );
  expect(await section(page, "Storage")).toContain("cannot tell yet");
  const otherTab = await ui.open("", { server });
  await otherTab.getByRole("link", { name: "cart", exact: true }).waitFor();

  await fetch(`${server.url}/ingest?name=shop{pod=${"x".repeat(21)}}`, { method: "POST", body: "main 1" });
  await page.getByRole("heading", { name: "Some profiles of shop were rejected" }).waitFor();
  expect(await section(page, "Rejected")).toMatch(
    /label value too long.*-validation.max-length-label-value/su,
  );

  renameSync(join(server.dir, "bucket"), join(server.dir, "unmounted"));
  await eventually(async () => expect(await headline(page)).toBe("The server is not ready"));
  await saveScreenshot(page, "server-not-ready");
});

for (const [path, content] of [
  ["status", "Everything works"],
  ["metastore-nodes", "1 of 1 nodes responded"],
] as const) {
  nightlyTest(`/${path} notices an outage, and its end`, async (ui) => {
    ui.allowErrors(/ERR_FAILED/u);
    const page = await ui.open(path === "status" ? "" : path, {
      server: await ui.startServer(),
      willRoute: true,
    });
    await page.route("**", (route) => route.abort());
    if (path === "status") await page.getByRole("link", { name: "Server", exact: true }).click();
    await page.getByRole("alert").getByText("The server could not be reached.").waitFor();
    expect(await page.innerText("main")).not.toContain(content);
    await page.unrouteAll();
    await page.getByText(content).waitFor();
  });
}

nightlyTest("an operator sees the server's health without a tenant, and a list of tenants", async (ui) => {
  const server = await ui.startServer(["-auth.multitenancy-enabled=true"]);
  for (const tenant of ["globex", "acme"]) await pushOneCore(server.url, `${tenant}-cart`, tenant);
  const page = await ui.open("status", { server });
  expect(await headline(page)).toBe("Everything works");
  await page.getByRole("button", { name: "acme" }).waitFor();
  await saveScreenshot(page, "server-tenants");
  await choose(page, "acme");
  await page.getByRole("link", { name: "acme-cart" }).waitFor();
  await choose(page, "Tenant acme");
  await page.getByLabel("Tenant ID").fill("glo");
  await eventually(async () =>
    expect(await page.locator("dialog > div > button").allInnerTexts()).toEqual(["globex"]),
  );
});

nightlyTest("the example for curl needs no other program", async (ui) => {
  const page = await ui.open("status", { server: await ui.startServer() });
  await promisify(exec)(await page.innerText(".send pre"));
  await page.getByRole("link", { name: "my-service" }).waitFor();
});

nightlyTest("arrivals are polled if a proxy blocks the stream", async (ui) => {
  ui.allowErrors(/ERR_FAILED/u);
  const page = await ui.open("status", {
    prepare: (opened) => opened.route("**/WatchArrivals", (route) => route.abort()),
  });
  expect(await section(page, "Rejected")).toContain("ledger");
});

nightlyTest("more tabs than the browser has connections share one stream", async (ui) => {
  const context = (await ui.open("status")).context();
  for (let count = 0; count < 7; count++) {
    const tab = await context.newPage();
    await tab.goto("status");
    expect(await section(tab, "Rejected")).toContain("ledger");
  }
});

for (const size of ["wide", "phone"] as const) {
  nightlyTest(`the operator pages share the layout (${size})`, async (ui) => {
    const page = await ui.open("status", { size, theme: size === "wide" ? "light" : "dark" });
    for (const title of ["Metastore nodes", "Compaction", "Corrupt blocks", "Deletions"]) {
      await page.getByRole("link", { name: title, exact: true }).click();
      await page.locator(".server-nav [aria-current]", { hasText: title }).waitFor();
      await settle(page);
      await saveScreenshot(page, `operator-${title.split(" ")[0]}-${size}`);
      expect([...(await accessibilityFindings(page)), ...(await sidewaysScrollers(page))]).toEqual([]);
    }
  });
}

nightlyTest("with an exclusive admin server, only its port shows processes and deletes", async (ui) => {
  const [port] = await freePorts(1);
  const server = await ui.startServer([
    "-admin-server.mode=exclusive",
    `-admin-server.http-listen-port=${port}`,
  ]);
  for (const service of ["cart", "shop"]) await pushOneCore(server.url, service);
  const tenantPage = await ui.open("status", { server });
  expect(await tenantPage.getByRole("main").innerText()).not.toMatch(/Processes|Deletions/u);
  expect((await fetch(`${server.url}/deletions`)).status).toBe(404);

  const page = await ui.open("", {
    server: { url: `http://127.0.0.1:${port}` },
  });
  expect(await section(page, "Processes")).toContain("1 of 1 ready");
  await page.getByRole("link", { name: "Deletions" }).click();
  await page.getByLabel("Selector").fill('{service_name="cart"}');
  await page.getByLabel("Reason").fill("sent by mistake");
  await choose(page, "Preview");
  await saveScreenshot(page, "operator-confirmation");
  await choose(page, "Cancel");
  expect(await section(page, "Earlier")).toContain("None");
  await choose(page, "Preview");
  await choose(page, "Delete permanently");
  expect(await section(page, "Earlier")).toContain("sent by mistake");
  expect(await headline(await ui.open("", { server }))).toMatch(/^1 service /u);
});
