import { afterAll, beforeAll, expect } from "@jest/globals";

import { INCIDENTS } from "../interop/incidents/incidents.ts";
import {
  accessibilityFindings,
  browserTest,
  saveScreenshot,
  settle,
  sidewaysScrollers,
  SIZES,
} from "./harness/index.ts";
import type { TestServer } from "./harness/servers.ts";
import { investigate, LAPTOP, startIncidentServer } from "./investigate.ts";
import { choose, paramOf } from "./page-actions.ts";

let server: TestServer;
beforeAll(async () => void (server = await startIncidentServer()), 180_000);
afterAll(async () => await server[Symbol.asyncDispose]());

for (const incident of INCIDENTS) {
  const { service, labels, functions } = incident;
  browserTest(`the cause in ${service} is on screen within three clicks`, async (ui) => {
    const page = await investigate(ui, incident, server);
    const explanation = page.getByLabel("Explanation");
    const text = await explanation.innerText();
    await saveScreenshot(page, `incident-${service}`);
    expect(new Set(text.match(/\w+=[\w/-]+/gu))).toEqual(
      new Set(Object.entries(labels).map((pair) => pair.join("="))),
    );
    expect(text).toMatch(new RegExp(functions.join("|"), "u"));
    const { y, height } = (await explanation.boundingBox())!;
    expect(y + height).toBeLessThan(LAPTOP.height);
  });
}

browserTest("an explanation leads to its filter, its line and its comparison", async (ui) => {
  const page = await investigate(ui, INCIDENTS[0]!, server);
  await choose(page, "Show only prometheus-2");
  expect(paramOf(page, "q")).toBe('pod="prometheus-2"');
  await choose(page, "functions.go:548");
  expect(await page.innerText(".lines-body")).toContain("548");
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize(SIZES.phone);
  await saveScreenshot(page, "incident-lines");
  expect([...(await accessibilityFindings(page)), ...(await sidewaysScrollers(page))]).toEqual([]);

  await page.setViewportSize(LAPTOP);
  await page.getByRole("main").getByRole("link", { name: "Compare", exact: true }).click();
  await page.locator(".findings").waitFor();
  await settle(page);
  expect(await page.innerText(".findings")).toMatch(/^CPU rose .*funcQuantileOverTime/su);
  await saveScreenshot(page, "incident-compare");
});
