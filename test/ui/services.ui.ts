import { HOUR_MS } from "@hearth/runtime/time-units";
import { expect } from "@jest/globals";

import { pushProfiles } from "../../demo/push.ts";
import { Shop } from "../../demo/shop/shop.ts";
import {
  accessibilityFindings,
  browserTest,
  nightlyTest,
  NOW_UNIX_MS,
  saveScreenshot,
  settle,
  sidewaysScrollers,
} from "./harness/index.ts";
import { choose, paramOf, press, pushOneCore } from "./page-actions.ts";
import { pushSmallServices } from "./small-services.ts";

browserTest("the changed service comes first, and its sentence opens the comparison", async (ui) => {
  const page = await ui.open("");
  expect(await page.innerText("h1")).toMatch(/^11 services use [\d.]+ cores$/u);
  expect((await page.locator("tbody .column-name a").allInnerTexts()).slice(0, 3).sort()).toEqual([
    "checkout",
    "ledger",
    "payments",
  ]);
  expect(await page.innerText("tr:has-text('notifications')")).toMatch(
    /CPU rose from [\d.]+ cores to [\d.]+ cores\.\s+From \d\d:\d\d to \d\d:\d\d/u,
  );
  const sentence = await page.innerText("tr:has-text('checkout') .event > a");

  await choose(page, "checkout");
  expect(await page.innerText(".change-notice")).toContain(sentence);
  await page.goBack();
  await choose(page, sentence);
  expect(["service", "a", "b"].map((name) => paramOf(page, name))).toEqual([
    "checkout",
    expect.stringContaining('version="2.13.2"'),
    expect.stringContaining('version="2.14.0"'),
  ]);
});

nightlyTest("the changed service stays first while all others decline in the evening", async (ui) => {
  const server = await ui.startServer();
  const profiles = new Shop(NOW_UNIX_MS, { peakMinute: -540 }).profilesBetween(
    NOW_UNIX_MS - 6 * HOUR_MS,
    NOW_UNIX_MS,
  );
  await pushProfiles(
    server.url,
    profiles.filter(({ profiler }) => profiler === "process_cpu"),
  );
  // On a busy machine, the first checks take longer than a page may take to load.
  const checked = await fetch(`${server.url}/hearth.v1.AnalysisService/ListChanges`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ end: NOW_UNIX_MS }),
  });
  expect(await checked.text()).toContain("checkout");
  const page = await ui.open("", { server });
  await saveScreenshot(page, "services-evening");
  expect(await page.innerText(".page-head")).toMatch(/Most services use \d+% less/u);
  expect(await page.locator("tr:has(.event) .column-name a").allInnerTexts()).toEqual([
    "checkout",
    "ledger",
    "notifications",
    "gateway",
    "storefront",
    "search",
  ]);
  expect(await page.innerText("tbody tr")).toMatch(/^checkout/u);
});

nightlyTest("the longest range works, and says that there is no earlier data", async (ui) => {
  const page = await ui.open("?from=now-24h");
  expect(await page.innerText("tr:has-text('checkout')")).toMatch(/no earlier data.*2\.14\.0 needs/su);
});

nightlyTest("searching opens a service with Enter, or points to the Server view", async (ui) => {
  const page = await ui.open("?from=now-1h");
  await press(page, "/", "z", "z");
  expect(await page.innerText(".state")).toContain("No service matches “zz”");
  expect(await page.getAttribute(".state a", "href")).toContain("status");
  await press(page, "Escape", "/", "l", "e", "d", "Enter");
  expect([paramOf(page, "service"), paramOf(page, "from")]).toEqual(["ledger", "now-1h"]);
});

nightlyTest("services without the chosen profile type are named", async (ui) => {
  const page = await ui.open("");
  await choose(page, "CPU");
  await choose(page, "Goroutines");
  expect(await page.innerText(".services-note")).toMatch(/No “Goroutines” profiles from .*storefront/u);
});

browserTest("an empty server shows its first profile without a reload", async (ui) => {
  const server = await ui.startServer();
  const page = await ui.open("", { server });
  expect(await page.innerText("pre")).toContain(`${server.url}/ingest`);
  await page.getByText("No new profiles have arrived yet").waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);

  await pushOneCore(server.url, "unknown_service");
  await page.locator(".arrivals").waitFor({ state: "detached" });
  await page.getByRole("heading", { name: "1 service uses" }).waitFor();
  await settle(page);
  expect(await page.innerText("header")).toContain("Last minute");
  expect(await page.innerText("main")).toContain("OTEL_SERVICE_NAME");
  await saveScreenshot(page, "services-first-profile");
  await choose(page, "unknown_service");
  expect(await page.getAttribute(".chart-line", "d")).not.toBe("");
  await saveScreenshot(page, "service-first-profile");
});

nightlyTest("a service that ran briefly is listed with its mean over the whole period", async (ui) => {
  const server = await ui.startServer();
  await pushSmallServices(server.url, [{ name: "steady" }, { name: "brief", fromMinute: 15 }]);
  const page = await ui.open("", { server });
  expect(await page.innerText("main")).toContain("2 services use 1.25 cores");
  expect(await page.locator("td.column-level").allInnerTexts()).toEqual([
    "1.00",
    expect.stringMatching(/^0\.25/u),
  ]);
});

nightlyTest("500 services and a hostile name fit on the page", async (ui) => {
  const server = await ui.startServer();
  const hostile = `<img src>"&#\\${"long".repeat(60)}`;
  await pushOneCore(server.url, `app{service_name=${hostile},pod=${hostile}}`);
  for (let batch = 0; batch < 5; batch++)
    await Promise.all(
      Array.from({ length: 100 }, (_, index) => pushOneCore(server.url, `job-${batch}-${index}`)),
    );
  const page = await ui.open("", { server, size: "medium" });
  await saveScreenshot(page, "services-many");
  await choose(page, "Show all 501 services");
  expect(await page.locator("tbody tr").count()).toBe(501);
  expect(await sidewaysScrollers(page)).toEqual([]);

  await page.locator("tbody").getByText(hostile).click();
  await settle(page);
  expect(await page.innerText(".labels")).toContain(hostile);
  expect(await sidewaysScrollers(page)).toEqual([]);
});

nightlyTest("rejected profiles are mentioned in the list and on the service's page", async (ui) => {
  const server = await ui.startServer();
  await pushOneCore(server.url, "app");
  const rejected = await fetch(`${server.url}/ingest?name=app&format=pprof`, {
    method: "POST",
    body: "<html>",
  });
  expect(rejected.status).toBe(422);
  const page = await ui.open("", { server });
  await page.getByText("Some profiles of app were rejected").waitFor();
  await choose(page, "app");
  await choose(page, "1 profile rejected");
  await page.getByText("app: malformed profile").waitFor();
});

nightlyTest("a hot pod is named, and its sentence selects that pod and time", async (ui) => {
  const page = await ui.open("");
  expect(await page.locator("tr:has-text('on pod=') .column-name a").allInnerTexts()).toEqual(["gateway"]);
  await page.getByRole("link", { name: /on pod=/u }).click();
  await settle(page);
  expect(paramOf(page, "q")).toMatch(/^pod="gateway-/u);
  expect(paramOf(page, "window")).toMatch(/^\d+-\d+$/u);
  expect(paramOf(page, "baseline")).toMatch(/^\d+-\d+$/u);
  expect(await page.innerText(".peak-notice")).toMatch(/CPU rose .*Call path.*Verify/su);
});

nightlyTest("a scheduled job is named, but is no event", async (ui) => {
  const page = await ui.open("");
  const row = page.getByRole("row", { name: /recommendations/u });
  expect(await row.locator(".column-event").innerHTML()).toMatch(/^<span[^>]*>Recurring spikes/u);
});

nightlyTest("on a phone, every service has a change, or says why not", async (ui) => {
  for (const path of ["", "?from=now-7d"]) {
    const page = await ui.open(path, { size: "phone" });
    expect((await page.locator("td.column-delta").allInnerTexts()).map((text) => text.trim())).not.toContain(
      "",
    );
  }
});
