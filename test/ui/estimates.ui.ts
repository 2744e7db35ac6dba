import { expect } from "@jest/globals";

import { ESTIMATING, pushBusyService } from "./harness/busy-service.ts";
import { accessibilityFindings, browserTest, NOW_UNIX_MS, saveScreenshot, settle } from "./harness/index.ts";
import { choose, paramOf, press } from "./page-actions.ts";

const STATED = /Estimated from a part of the samples\. .* (?:within|off by) ±[\d.]+%/u;
const MISSED = /could have missed up to [\d.]+% of the total/u;

browserTest("an estimate states its error everywhere, and exact numbers are a click away", async (ui) => {
  const server = await ui.startServer(ESTIMATING);
  await pushBusyService(server.url);
  const page = await ui.open("service?service=busy&from=now-30m", { server, willRoute: true });
  const bar = page.getByRole("region", { name: "Accuracy" });
  const visit = async (path: string): Promise<void> => {
    await page.goto(`${server.url}/${path}&from=now-30m`);
    await bar.getByText(STATED).waitFor();
    await settle(page);
  };
  const pointAtHandler = () =>
    page.getByRole("application", { name: "Flame graph" }).hover({ position: { x: 30, y: 50 } });

  await bar.getByText(STATED).waitFor();
  expect(await page.getByRole("alert").count()).toBe(0);
  expect(await accessibilityFindings(page)).toEqual([]);
  await pointAtHandler();
  expect(await page.locator(".frame-details").innerText()).toContain("±");
  await saveScreenshot(page, "estimate");
  await choose(page, "Export");
  await page.getByRole("menuitem", { name: "pprof" }).click();
  await page.getByRole("status").getByText(STATED).waitFor();
  await press(page, "e");
  expect(await page.getByRole("dialog").innerText()).toMatch(
    /AnalyzeProfile took.* in (?:subsamples|rollups)/su,
  );
  await saveScreenshot(page, "estimate-explained");
  await press(page, "Escape");

  // The exact query gets no response, so that there is time to cancel it.
  await page.route(/AnalyzeProfile$/u, () => undefined, { times: 1 });
  await page.route(/query-progress/u, (route) => route.fulfill({ json: { readCount: 8, finishedCount: 3 } }));
  await bar.getByText("Get exact numbers").click();
  await bar.getByText("3 of 8 parts").waitFor();
  expect(await bar.innerText()).toMatch(STATED);
  await choose(page, "Cancel");
  await choose(page, "Get exact numbers");
  expect([paramOf(page, "exact"), await bar.innerText()]).toEqual([
    "1",
    expect.stringContaining("only exact"),
  ]);
  await pointAtHandler();
  expect(await page.locator(".frame-details").innerText()).not.toContain("±");
  await page.goBack();
  await bar.getByText(STATED).waitFor();
  // This window is empty, and so exact, although the search for missing symbols is an estimate.
  await page.goto(`${page.url()}&window=${NOW_UNIX_MS / 1000 - 60}-${NOW_UNIX_MS / 1000}`);
  await settle(page);
  expect(await bar.count()).toBe(0);
  await visit("service?service=busy");
  await choose(page, "Services");
  expect(await bar.count()).toBe(0);

  for (const parameter of ["fn", "with"]) {
    await visit(`service?service=busy&${parameter}=step7&find=nothing`);
    await page.locator(".chart-error").first().waitFor();
    await page.getByText(MISSED).waitFor();
    await saveScreenshot(page, `estimate-history-${parameter}`);
  }
  for (const path of ["service?service=busy&with=nothing", "functions?find=nothing"]) {
    await visit(path);
    await page.getByText(MISSED).waitFor();
  }

  await visit('compare?service=busy&a=pod="p0"&b=pod="p1"&norm=share');
  await pointAtHandler();
  expect(await page.locator(".frame-details").innerText()).toContain("within the error");
  expect(await page.locator(".functions :is(.more, .less)").count()).toBe(0);
  await saveScreenshot(page, "estimate-compared");
});
