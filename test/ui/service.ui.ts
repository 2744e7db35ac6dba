import { expect } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import type { Locator, Page } from "playwright-core";

import { pushNative } from "../support/native-binaries.ts";
import {
  accessibilityFindings,
  browserTest,
  nightlyTest,
  NOW_UNIX_MS,
  requestsOf,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose, paramOf, press } from "./page-actions.ts";
import { pushSmallServices } from "./small-services.ts";

const CHECKOUT = "service?service=checkout";

browserTest("two filters are both in every query of the selection", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await choose(page, "Filter");
  await choose(page, "version");
  await choose(page, "2.14.0");
  const sentCount = requestsOf(page).length;
  await page.getByRole("button", { name: /^eu-west-1/u }).click({ modifiers: ["Shift"] });
  await settle(page);

  const selectors = requestsOf(page)
    .slice(sentCount)
    // The verdict on a version needs its predecessor too.
    .filter((request) => !request.url().endsWith("/ListChanges"))
    // The check for misspelled filters looks at each one by itself.
    .filter((request) => !/\/Label(?:Names|Values)$/u.test(request.url()))
    .flatMap((request) => request.postData()?.match(/\{service_name.*?\}/gu) ?? []);
  expect(selectors.length).toBeGreaterThanOrEqual(3);
  expect([...new Set(selectors)]).toEqual([
    String.raw`{service_name=\"checkout\",version=\"2.14.0\",region!=\"eu-west-1\"}`,
  ]);
});

browserTest("dragging selects a window, which survives a reload and is undone by Back", async (ui) => {
  const page = await ui.open(CHECKOUT);
  const whole = await panesOf(page);
  const { x, y } = (await page.getByRole("slider").boundingBox())!;
  await page.mouse.move(x + 10, y + 40);
  await page.mouse.down();
  await page.mouse.move(x + 120, y + 40);
  await page.mouse.up();
  await settle(page);
  const windowed = await panesOf(page);
  expect(paramOf(page, "window")).toMatch(/^\d{10}-\d{10}$/u);
  expect(windowed.filter((text) => whole.includes(text))).toEqual([]);
  await saveScreenshot(page, "service-window");

  await page.reload();
  expect(await panesOf(page)).toEqual(windowed);
  await page.goBack();
  expect(await panesOf(page)).toEqual(whole);
});

nightlyTest("the keyboard selects a window, which Compare keeps", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await page.getByRole("slider").focus();
  await press(page, "Home", "Shift+ArrowRight", "Shift+ArrowRight", "Enter");
  expect(await page.innerText(".chart-head")).toContain("from 16:00 to 16:06");
  await page.getByLabel("Explanation").waitFor();
  await page.getByRole("main").getByRole("link", { name: "Compare", exact: true }).click();
  await settle(page);
  expect(await page.getByTitle("Time range of B").innerText()).toContain("16:00 to 16:06");

  await page.getByLabel("Side A").getByRole("slider").focus();
  await press(page, "Home", "PageDown", "Shift+PageDown", "Enter");
  expect(await page.getByTitle("Time range of A").innerText()).toContain("16:20 to 16:42");
});

nightlyTest("the live heap has one figure in the list, the headline and its small chart", async (ui) => {
  const page = await ui.open("?type=memory:inuse_space:bytes:space:bytes&find=checkout");
  const figure = await page.innerText("td.column-level");
  await choose(page, "checkout");
  expect(await page.innerText(".type-charts [aria-current=true] small")).toBe(figure);
  expect(await page.innerText(".chart-head")).toContain(`${figure}\nper instance`);
  await page.getByRole("slider").hover();
  await saveScreenshot(page, "service-heap");
});

nightlyTest("the numbers of functions are called Self and Total, which are explained", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await choose(page, "All functions");
  expect(await page.getByTitle("The function alone").innerText()).toBe("Self");
  expect(await page.getByTitle("The function and its calls").innerText()).toBe("Total");
});

nightlyTest("each type has a small chart that selects it, beside the flame graph", async (ui) => {
  const page = await ui.open("service?service=cart", { context: { viewport: { width: 1366, height: 800 } } });
  expect((await page.locator(".flame").boundingBox())!.y).toBeLessThan(340);
  const types = page.getByRole("navigation", { name: "Profile types" });
  const tops = await topsOf(types);
  expect(tops.length).toBeGreaterThan(2);
  expect(Math.max(...tops)).toBeLessThan(10);
  await types.getByRole("link", { name: /^Live heap/u }).click();
  expect(paramOf(page, "type")).toContain("inuse_space");
});

nightlyTest("the values of a label share a scale, and the highest peak of many is shown", async (ui) => {
  const server = await ui.startServer();
  const push = async (pod: number, minute: number, cost: number): Promise<void> => {
    const from = NOW_UNIX_MS / 1000 - 60 * minute;
    const query = `name=app{pod=pod-${pod}}&from=${from}&until=${from + 60}`;
    expect((await fetch(`${server.url}/ingest?${query}`, { method: "POST", body: `main ${cost}` })).ok).toBe(
      true,
    );
  };
  // Pod 0 has the highest peak, but twenty others use more in total.
  const costOf = (pod: number, minute: number): number =>
    pod === 0 ? (minute === 4 ? 3000 : 10) : pod <= 20 ? 1500 : 100;
  for (const minute of [5, 4, 3])
    await Promise.all(Array.from({ length: 120 }, (_, pod) => push(pod, minute, costOf(pod, minute))));
  const page = await ui.open("service?service=app", { server });
  const labels = page.getByRole("region", { name: "Labels" });
  expect(await topsOf(labels)).toEqual([55, 55, 55, 55, 55, 9]);
  await choose(page, /^pod-0 /u);
  expect(paramOf(page, "q")).toBe('pod="pod-0"');
});

nightlyTest("the charts of labels wait for the flame graph, and for their tab on a phone", async (ui) => {
  const chartsByRegion = (page: Page): number =>
    requestsOf(page).filter((request) => request.postData()?.includes('"groupBy":["region"]')).length;
  const page = await ui.open("service?service=cart", { size: "phone", willRoute: true });
  expect(chartsByRegion(page)).toBe(0);
  await choose(page, "Labels");
  await page.getByRole("heading", { name: "region" }).scrollIntoViewIfNeeded();
  await settle(page);
  expect(chartsByRegion(page)).toBe(1);

  const release = Promise.withResolvers<void>();
  await page.route("**/AnalyzeProfile", (route) => release.promise.then(() => route.continue()));
  await Promise.all([
    page.waitForResponse("**/SelectSeries"),
    page.getByRole("button", { name: /^eu-west-1/u }).click(),
  ]);
  expect(chartsByRegion(page)).toBe(1);
  release.resolve();
  await settle(page);
  expect(chartsByRegion(page)).toBe(2);
});

nightlyTest("the default range fits the profiles of the service, and a chosen one stays", async (ui) => {
  const server = await ui.startServer();
  await pushSmallServices(server.url, [{ name: "old" }, { name: "young", fromMinute: 7 }]);
  const page = await ui.open("service?service=young", { server });
  expect(await page.innerText("header")).toContain("Last 23 minutes");
  expect(await page.locator(".chart-gap span").count()).toBe(0);
  expect(await page.innerText(".labels")).not.toContain("otel.scope");
  await choose(page, "Services");
  expect(await page.innerText("header")).toContain("Last hour");

  await page.goto("service?service=young&from=now-3h");
  await settle(page);
  expect(await page.innerText(".chart-gap")).toBe("No profiles");
});

browserTest("a syntax error is marked, and filters that exclude everything can be removed", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await choose(page, "Filter");
  await page.keyboard.type("region=moon\n");
  expect(await page.innerText("mark")).toBe("moon");
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "service-filter-error");
  await page.keyboard.type('"moon"\n');
  expect(await page.innerText(".chip")).toBe("region is moon");
  await choose(page, "Remove the filters");
  expect(await page.getByRole("slider").count()).toBe(1);
});

nightlyTest("an empty time range offers a longer one, which shows the gap", async (ui) => {
  const page = await ui.open("service?service=cart&from=now-20h&to=now-19h");
  await choose(page, "Show the last 24 hours");
  expect(await page.innerText(".chart-gap")).toBe("No profiles");
  await saveScreenshot(page, "service-gap");
});

browserTest("an error shows its code and request ID", async (ui) => {
  ui.allowErrors(/status of 400/u);
  const page = await ui.open(`${CHECKOUT}&q=pod=~"${"a{999}".repeat(11)}"`);
  expect(await page.innerText("[role=alert]")).toMatch(/Code: invalid_argument · Request ID: \w+/u);
});

nightlyTest("the old chart stays while loading, and a newer query aborts the older one", async (ui) => {
  const page = await ui.open(CHECKOUT, { willRoute: true });
  // The handler never responds, so the requests stay pending.
  await page.route("**/SelectSeries", () => undefined);
  await Promise.all([
    page.waitForRequest("**/SelectSeries"),
    page.getByRole("button", { name: /^eu-west-1/u }).click(),
  ]);
  expect(await page.locator("[aria-busy=true] .chart-line").count()).toBe(2);
  const [aborted] = await Promise.all([
    page.waitForEvent("requestfailed", (request) => request.url().endsWith("/SelectSeries")),
    page.goBack(),
  ]);
  expect(aborted.failure()?.errorText).toContain("ABORTED");
});

nightlyTest("binaries without symbols and warnings about incomplete results are shown", async (ui) => {
  const json = {
    totalCount: 3,
    binaries: [{ fileName: "<jit>", buildId: "aa11", debugInfo: "DEBUG_INFO_STATE_MISSING" }],
  };
  const headers = { "X-Hearth-Warning": "a block is corrupt; ".repeat(400).trim() };
  const page = await ui.open(CHECKOUT, {
    prepare: (each) => each.route("**/ListUnsymbolizedBinaries", (route) => route.fulfill({ json, headers })),
  });
  expect(await page.innerText(".server-warning")).toContain("a block is corrupt");
  expect((await page.locator(".server-warning").boundingBox())!.height).toBeLessThan(200);
  await choose(page, "3 binaries without symbols");
  expect(await page.innerText("dialog")).toMatch(/<jit>\s+aa11\s+0%\s+0%\s+missing.*2 more/su);
});

nightlyTest("a debug file that is dropped on the page names the frames of its binary", async (ui) => {
  const server = await ui.startServer();
  const { buildId } = FIXTURES["c-gcc-fixed"]!;
  const frames = { filename: "/usr/bin/shop", buildId, timeMs: NOW_UNIX_MS - 60_000 };
  for (const address of [0x40_10_50, 0x40_10_51])
    await pushNative({ url: server.url, tenant: "anonymous" }, { ...frames, address });
  const page = await ui.open("service?service=native", { server });
  expect((await page.innerText(".profile-panel")).match(/shop!0x\S*/gu)).toEqual(["shop!0x…"]);

  await page.evaluate(
    (bytes) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([Uint8Array.from(bytes)], "shop.debug"));
      dataTransfer.items.add(new File(["notes"], "notes.txt"));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    },
    [...fixtureFile("c-gcc-fixed")],
  );
  await page.getByRole("dialog", { name: "1 binary with symbols" }).waitFor({ timeout: 60_000 });
  await settle(page);
  expect(await page.innerText("dialog")).toMatch(
    /shop.debug: Uploaded and indexed.\s+notes.txt: This is not an ELF.*shop\s+\w{40}\s+100%\s+100%\s+full$/su,
  );
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "binaries");
  expect(await page.innerText(".profile-panel")).toContain("scramble");
});

/** Returns how far below its upper edge each small chart has its highest point, in percent. */
function topsOf(parent: Locator): Promise<number[]> {
  return parent
    .locator(".spark > :last-child")
    .evaluateAll((lines: SVGPathElement[]) => lines.map((line) => Math.round(line.getBBox().y)));
}

async function panesOf(page: Page): Promise<string[]> {
  await settle(page);
  return Promise.all(
    [".chart-head", ".labels", ".profile-panel"].map((selector) => page.innerText(selector)),
  );
}

nightlyTest("the axis and the small charts name their units", async (ui) => {
  const page = await ui.open("service?service=checkout");
  expect(await page.innerText(".chart")).toContain("cores");
  expect(await page.innerText(".type-charts [aria-current=true] small")).toMatch(/^[\d.]+\scores$/u);
  await page.locator(".type-charts a", { hasText: "Goroutines" }).click();
  await page.locator(".chart", { hasText: "goroutines" }).waitFor();
  await page.locator(".chart-head strong", { hasText: "goroutines" }).waitFor();
});
