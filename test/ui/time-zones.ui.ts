import { expect } from "@jest/globals";

import { accessibilityFindings, browserTest, saveScreenshot, sidewaysScrollers } from "./harness/index.ts";
import { choose, paramOf, pushOneCore } from "./page-actions.ts";

browserTest("the zone is visible, and a switch to UTC applies to all times and lasts", async (ui) => {
  const server = await ui.startServer();
  await pushOneCore(server.url, "shop");
  const page = await ui.open("service?service=shop&from=2026-03-10T18:00Z&to=2026-03-10T19:00Z", {
    server,
    size: "phone",
    context: { timezoneId: "Asia/Kolkata" },
  });
  await choose(page, /23:30 to .*00:30 UTC\+5:30/u);
  expect([...(await accessibilityFindings(page)), ...(await sidewaysScrollers(page))]).toEqual([]);
  await saveScreenshot(page, "time-zone");
  await choose(page, "UTC");
  expect(await page.textContent("main")).toContain("18:30");

  await page.reload();
  await choose(page, "18:00 to 19:00 UTC");
  await page.getByLabel("From", { exact: true }).fill("9:15");
  await choose(page, "Apply");
  expect(paramOf(page, "from")).toBe(String(Date.parse("2026-03-10T09:15Z")));
});
