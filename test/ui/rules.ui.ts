import { expect } from "@jest/globals";

import {
  accessibilityFindings,
  browserTest,
  eventually,
  nightlyTest,
  NOW_UNIX_MS,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose, pushOneCore } from "./page-actions.ts";

browserTest("a function becomes a recording rule, which is listed with its error and deleted", async (ui) => {
  // Nothing listens at the receiver's address.
  const server = await ui.startServer([
    "-ruler.enabled",
    "-ruler.remote-write-url=http://127.0.0.1:1/write",
    "-ruler.evaluation-interval=1s",
    "-ruler.evaluation-delay=0s",
  ]);
  const push = (from: string) =>
    fetch(`${server.url}/ingest?name=app{pod=a}${from}`, { method: "POST", body: "main;shop.Parse 7" });
  await push(`&from=${NOW_UNIX_MS / 1000 - 60}`);
  const page = await ui.open('service?service=app&q=pod="a"', { server });
  await page.locator(".function-rows").getByText("Parse").first().click({ button: "right" });
  await choose(page, "Record as a metric");
  const dialog = page.getByRole("dialog");
  await dialog.getByText('CPU of shop.Parse in {service_name="app",pod="a"}, by service_name').waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "rule-dialog");
  await choose(page, "Create the rule");
  await dialog.waitFor({ state: "detached" });

  await eventually(async () => {
    await push("");
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
    const response = await fetch(`${server.url}/hearth.v1.RulerService/ListRuleStatuses`, request);
    expect(await response.text()).toContain("failing");
  });
  await page.getByRole("link", { name: "Server" }).click();
  const section = page.getByRole("region", { name: "Recording rules" });
  await section.getByText("cannot reach the receiver").waitFor();
  expect(await section.innerText()).toContain("profiles_recorded_cpu_shop_parse_nanoseconds");
  await saveScreenshot(page, "rule-list");
  await choose(page, /^Delete profiles_recorded/u);
  await choose(page, /^Delete for everyone/u);
  await section.getByText("There are no rules.").waitFor();
});

nightlyTest("a rule is neither created twice nor deleted by one gesture", async (ui) => {
  const server = await ui.startServer(["-ruler.enabled"]);
  await pushOneCore(server.url, "app");
  const page = await ui.open("service?service=app", { server });
  for (let attempt = 0; attempt < 2; attempt++) {
    await page.locator(".function-rows").getByText("work").first().click({ button: "right" });
    await choose(page, "Record as a metric");
    await choose(page, "Create the rule");
  }
  const problems = await page.getByRole("dialog").getByRole("alert").allInnerTexts();
  await page.goto("status");
  const section = page.getByRole("region", { name: "Recording rules" });
  const button = section.getByRole("button", { name: /^Delete/u }).first();
  await button.focus();
  for (let repeat = 0; repeat < 2; repeat++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await settle(page);
  await button.blur();
  await button.dblclick();
  await settle(page);
  expect([problems, await section.getByRole("button").allInnerTexts()]).toEqual([
    [expect.stringContaining("already records")],
    ["Delete for everyone?"],
  ]);
  await button.click();
  await section.getByText("There are no rules.").waitFor();
});
