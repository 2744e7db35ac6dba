import { expect } from "@jest/globals";

import { accessibilityFindings, browserTest, nightlyTest, saveScreenshot, settle } from "./harness/index.ts";
import { choose, paramOf, press } from "./page-actions.ts";

const CART = "service?service=cart";

browserTest("the keyboard completes labels and values, and a misspelled one is corrected", async (ui) => {
  const page = await ui.open(CART);
  await choose(page, "Filter");
  const field = page.getByRole("combobox", { name: "Filters" });
  await page.keyboard.type("reg");
  await press(page, "ArrowDown", "Enter");
  expect(await field.inputValue()).toBe('region="');
  await press(page, "e", "ArrowDown");
  const active = page.getByRole("option", { selected: true });
  expect(await active.innerText()).toBe("eu-west-1");
  expect(await field.getAttribute("aria-activedescendant")).toBe(await active.getAttribute("id"));
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "filter-completion");
  await press(page, "Tab");
  await page.keyboard.type(',verison!="0"\n');
  await page.getByText('There is no label "verison" in this time range, so the filter excludes').waitFor();
  await settle(page);
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "filter-excludes-nothing");
  await choose(page, 'Use version!="0"');
  expect(paramOf(page, "q")).toBe('region="eu-west-1",version!="0"');
});

nightlyTest("a chosen value replaces the label's filter, or is excluded with Shift", async (ui) => {
  const page = await ui.open(`${CART}&q=region="eu-west-1"`);
  await choose(page, "Filter");
  await choose(page, "region");
  await page.getByRole("option", { name: "eu-west-1" }).click({ modifiers: ["Shift"] });
  expect(paramOf(page, "q")).toBe('region!="eu-west-1"');
});

for (const [path, param, want] of [
  [`${CART}&q=regoin="eu-west-1"`, "q", 'region="eu-west-1"'],
  [`${CART}&q=region="eu-wset-1"`, "q", 'region="eu-west-1"'],
  ['compare?service=cart&a=region="eu-wset-1"', "a", 'region="eu-west-1"'],
  ['compare?service=cart&b=regoin!="eu-west-1"', "b", 'region!="eu-west-1"'],
] as const)
  nightlyTest(`${path} offers the nearest filter`, async (ui) => {
    const page = await ui.open(path);
    await choose(page, `Use ${want}`);
    expect(paramOf(page, param)).toBe(want);
  });

nightlyTest("an excluded span is not the page's subject, and an invalid pattern is explained", async (ui) => {
  const page = await ui.open(`${CART}&q=span_id!="00f067aa0ba902b7"`);
  expect(await page.innerText(".chart-head")).toMatch(/cores\s+for all instances/u);
  await page.getByText("span_id works only with =").waitFor();

  ui.allowErrors(/status of 400/u);
  await page.goto(`${CART}&q=pod=~"web("`);
  expect(await page.innerText("[role=alert]")).toContain(
    'invalid regular expression: missing closing ) in "web("',
  );
});
