import { expect } from "@jest/globals";

import { nightlyTest, saveScreenshot, settle } from "./harness/index.ts";
import { choose, pushOneCore } from "./page-actions.ts";

nightlyTest("a deletion of nothing is not offered", async (ui) => {
  const server = await ui.startServer();
  await pushOneCore(server.url, "cart");
  const page = await ui.open("deletions", { server });
  await page.getByLabel("Selector").fill('{service_name="crat"}');
  await page.getByLabel("Reason").fill("sent by mistake");
  await choose(page, "Preview");
  expect(await page.getByRole("dialog").count()).toBe(0);
  expect(await page.getByRole("alert").innerText()).toContain("No profiles match");
  await saveScreenshot(page, "deletion-of-nothing");
});

nightlyTest("the second half of a double click does not confirm a dialog", async (ui) => {
  const server = await ui.startServer();
  await pushOneCore(server.url, "cart");
  const page = await ui.open("deletions", { server });
  await page.getByLabel("Selector").fill('{service_name="cart"}');
  await page.getByLabel("Reason").fill("sent by mistake");
  await choose(page, "Preview");
  await page.getByRole("button", { name: "Delete permanently" }).hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await settle(page);
  expect(await page.getByRole("dialog").count()).toBe(1);
  await choose(page, "Delete permanently");
  expect(await page.getByRole("region", { name: "Earlier" }).innerText()).toContain("sent by mistake");
});
