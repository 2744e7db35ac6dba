import { expect } from "@jest/globals";

import {
  accessibilityFindings,
  browserTest,
  eventually,
  NOW_UNIX_MS,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose } from "./page-actions.ts";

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
  await page.locator(".function-rows").getByText("Parse").first().click({ button: "right" });
  await choose(page, "Record as a metric");
  await choose(page, "Create the rule");
  expect(await dialog.getByRole("alert").innerText()).toContain("already records");
  await saveScreenshot(page, "rule-duplicate");
  await choose(page, "Close");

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
  const button = section.getByRole("button", { name: /^Delete/u });
  await button.focus();
  for (let repeat = 0; repeat < 2; repeat++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await button.blur();
  await button.dblclick();
  await settle(page);
  expect(await section.innerText()).toContain("Delete for everyone?");
  await choose(page, /^Delete for everyone/u);
  await section.getByText("There are no rules.").waitFor();
});
