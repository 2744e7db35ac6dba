import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { EXAMPLE_SPAN } from "../../demo/shop/spans.ts";
import {
  accessibilityFindings,
  browserTest,
  nightlyTest,
  requestsOf,
  saveScreenshot,
  settle,
  sidewaysScrollers,
} from "./harness/index.ts";
import { choose, paramOf, press, pushOneCore } from "./page-actions.ts";

const CHECKOUT = "service?service=checkout";
const MATCHES = /Matches calls regexp\.MustCompile/u;

async function problemsOf(page: Page): Promise<string[]> {
  return [...(await accessibilityFindings(page)), ...(await sidewaysScrollers(page))];
}

/** Returns the number above the chart. */
async function levelOf(page: Page): Promise<number> {
  return Number.parseFloat(await page.innerText(".chart-head strong"));
}

/** Returns the chart's value in its first and last step. */
async function endsOfChart(page: Page): Promise<number[]> {
  const values = [];
  await page.getByRole("slider").focus();
  for (const key of ["Home", "End"]) {
    await press(page, key);
    values.push(
      Number.parseFloat((await page.getByRole("slider").getAttribute("aria-valuetext"))!.split(": ")[1]!),
    );
  }
  return values;
}

browserTest("selecting a function puts it on the chart, even in the middle of the stack", async (ui) => {
  const page = await ui.open(`${CHECKOUT}&list=all&find=regexp.MustCompile`);
  const whole = await levelOf(page);
  await page.locator("button.function-row").first().click();
  await settle(page);
  expect(await page.innerText(".chart-head")).toContain("regexp.MustCompile and its calls");
  expect(await levelOf(page)).toBeLessThan(whole / 2);
  // The release that introduced the call arrived within the range.
  const [first, last] = await endsOfChart(page);
  expect(last).toBeGreaterThan(10 * first!);
  expect(await page.locator(".chart-line").count()).toBe(2);
  expect(await problemsOf(page)).toEqual([]);
  await saveScreenshot(page, "function-history");
  await choose(page, "Whole graph");
  expect(await levelOf(page)).toBe(whole);
});

nightlyTest("the top functions add up to the chart, and their legend selects one", async (ui) => {
  const page = await ui.open(CHECKOUT);
  const [, last] = await endsOfChart(page);
  await choose(page, "Top functions");
  expect((await endsOfChart(page))[1]! / last!).toBeCloseTo(1, 1);
  expect(await page.locator(".function-legend li").count()).toBe(await page.locator(".chart-line").count());
  expect(await problemsOf(page)).toEqual([]);
  await saveScreenshot(page, "top-history");
  await choose(page, "promo.(*Rule).Matches");
  expect(await page.innerText(".chart-head")).toContain("promo.(*Rule).Matches and its calls");
});

nightlyTest("keeping and dropping a function split the whole between them", async (ui) => {
  const page = await ui.open(CHECKOUT);
  const whole = await levelOf(page);
  await page.getByRole("button", { name: MATCHES }).click({ button: "right" });
  await choose(page, "Keep only stacks with this function");
  const kept = await levelOf(page);
  expect(await page.innerText(".chip")).toBe("stacks with promo.(*Rule).Matches");
  expect(await problemsOf(page)).toEqual([]);
  await saveScreenshot(page, "stack-filter");

  await choose(page, MATCHES);
  await choose(page, "Keep or drop");
  await choose(page, "Drop stacks with this function");
  expect(await page.locator(".chip").allInnerTexts()).toEqual(["stacks without promo.(*Rule).Matches"]);
  expect(await page.getByRole("button", { name: MATCHES }).count()).toBe(0);
  expect((kept + (await levelOf(page))) / whole).toBeCloseTo(1, 1);
  await choose(page, "Export");
  expect(await page.innerText(".menu")).toMatch(/CSV.*pprof.*ignore the filters on functions.*PGO/su);
  await press(page, "Escape");
  await choose(page, "Remove the filter on promo.(*Rule).Matches");
  expect(await levelOf(page)).toBe(whole);
});

nightlyTest("a filter from a frame's menu also applies to lines and to Compare", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await page.getByRole("application").focus();
  await press(page, "ArrowDown", "ContextMenu");
  await choose(page, "Keep only stacks with this function");
  const sentCount = requestsOf(page).length;
  await page.locator("button.function-row").first().click();
  await choose(page, "Lines");
  await page.locator(".context").getByRole("link", { name: "Compare" }).click();
  await page.locator(".comparison").waitFor();
  await settle(page);
  expect(await page.innerText(".context .chip")).toContain("stacks with");
  const filtered = requestsOf(page)
    .slice(sentCount)
    .filter((request) => /GetLineCosts|CompareProfiles|AnalyzeProfile/u.test(request.url()));
  expect(filtered.length).toBeGreaterThanOrEqual(2);
  expect(new Set(filtered.map((request) => request.postDataJSON().filter?.withFunctions[0]))).toEqual(
    new Set([paramOf(page, "with")]),
  );
});

nightlyTest(
  "a filtered heap shows its own size, and a filter that leaves nothing can be removed",
  async (ui) => {
    const heap = "service?service=payments&type=memory:inuse_space:bytes:space:bytes&graph=profile";
    const page = await ui.open(heap);
    const row = page.locator("button.function-row").first();
    const size = await row.locator(".amount").getAttribute("title");
    await row.click({ button: "right" });
    await choose(page, "Keep only stacks with this function");
    expect(await row.locator(".amount").getAttribute("title")).toBe(size);

    await page.goto(`${heap}&with=nothing`);
    await choose(page, "Show all stacks");
    expect(await page.locator(".chip").count()).toBe(0);
  },
);

for (const size of ["wide", "medium", "phone"] as const)
  nightlyTest(`the top functions of all services (${size}) lead to their service`, async (ui) => {
    const page = await ui.open("", { size, theme: size === "medium" ? "dark" : "light" });
    await choose(page, "Functions");
    expect(await page.innerText("h1")).toMatch(/[\d.]+ cores on average over the whole range$/u);
    expect(await problemsOf(page)).toEqual([]);
    await saveScreenshot(page, `functions-${size}`);
    await page.getByRole("textbox").fill("(*rule).matches");
    await page.waitForFunction(() => document.querySelectorAll("tbody tr").length === 1);
    await page.locator("tbody a").first().click();
    await page.getByText("promo.(*Rule).Matches and its calls").waitFor();
    expect(paramOf(page, "service")).toBe("checkout");
  });

nightlyTest("the functions of all services appear before their changes", async (ui) => {
  const page = await ui.open("functions", { willRoute: true });
  const release = Promise.withResolvers<void>();
  await page.route(/ListTopFunctions$/u, async (route, request) => {
    if (request.postDataJSON().functionNames) await release.promise;
    await route.fallback();
  });
  await page.getByRole("textbox").fill("(*rule).matches|^nothing$");
  await page.waitForFunction(() => document.querySelectorAll("tbody tr").length === 1);
  expect(await page.innerText("tbody")).toMatch(/Matches.*cores\s+[\d.]+%\s+checkout/su);
  release.resolve();
  await settle(page);
  expect(await page.innerText("tbody .more")).toMatch(/^\+[\d.]+ cores \+\d+%$/u);
});

nightlyTest("with a price, functions show what they cost", async (ui) => {
  const server = await ui.startServer(["-query-frontend.price-per-core-hour=0.05"]);
  await pushOneCore(server.url, "a");
  await pushOneCore(server.url, "b");
  const page = await ui.open("functions?from=now-10s&list=self", { server });
  expect((await page.innerText("tbody tr")).replaceAll(/\s+/gu, " ")).toBe(
    "work 2.00 cores 100% no earlier data 73.00 USD a, b",
  );
});

browserTest("a click on the chart leads to the single profiles behind that point", async (ui) => {
  const page = await ui.open(CHECKOUT);
  await page.getByRole("slider").click();
  await choose(page, "Profiles");
  const items = page.locator(".menu-item");
  const [first, count] = [await items.first().innerText(), await items.count()];
  expect(count).toBeGreaterThan(1);
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "profile-list");
  await items.first().click();
  await settle(page);
  const [, pod, value] = /^\S+ · (\S+)\n(.+)$/u.exec(first)!;
  expect(await page.innerText(".chart-head")).toContain(`${value}\nin this profile`);
  expect(await page.innerText(".labels")).toContain(`pod ${pod}`);
  await saveScreenshot(page, "single-profile");

  await choose(page, "Profiles");
  expect(await items.count()).toBe(count);
  await press(page, "Escape");
  await choose(page, "Clear the window");
  expect(paramOf(page, "q")).toBeNull();
});

browserTest("a trace ID in the search finds its service and its samples", async (ui) => {
  const page = await ui.open("");
  await press(page, "/");
  await page.keyboard.insertText(EXAMPLE_SPAN.traceId);
  const total = await page.innerText(".span-search td.num");
  expect(await problemsOf(page)).toEqual([]);
  await saveScreenshot(page, "span-search");
  await choose(page, "cart");
  expect(await page.innerText(".chart-head")).toContain(`${total}\nin this trace`);
  expect(await page.innerText(".flame-controls")).toContain(total);
  await saveScreenshot(page, "span");
});

nightlyTest("a span's cost is stated in seconds, also in the chart", async (ui) => {
  const page = await ui.open(`service?service=cart&span_id=${EXAMPLE_SPAN.spanId}`);
  await page.getByText("in this span").waitFor();
  await settle(page);
  await saveScreenshot(page, "span-chart");
  expect(await page.locator(".chart-gridline").last().innerText()).toMatch(/\d\sm?s$/u);
  expect(await page.innerHTML(".chart-pane")).not.toContain("cores");
});

nightlyTest("a span is found from the filter of another service, and outside the time range", async (ui) => {
  const page = await ui.open(`${CHECKOUT}&from=now-3h&to=now-2h`);
  await choose(page, "Filter");
  await page.keyboard.type(`${EXAMPLE_SPAN.spanId}\n`);
  await page.getByText("no samples in your selection").waitFor();
  await saveScreenshot(page, "span-elsewhere");
  await choose(page, "cart");
  expect(await page.innerText(".chart-head")).toContain("in this span");
});

nightlyTest(
  "links can name a span with or without its service, and an unknown one is explained",
  async (ui) => {
    const page = await ui.open(`service?service=cart&span_id=${EXAMPLE_SPAN.spanId}`);
    expect(await page.innerText(".chart-head")).toContain("in this span");
    await page.goto(`?span_id=${EXAMPLE_SPAN.spanId}`);
    expect(await page.innerText(".span-search tbody")).toContain("cart");
    await page.goto(`?trace_id=${"ab".repeat(16)}`);
    expect(await page.innerText(".span-search h2")).toBe("No samples of this trace in any service");
  },
);
