// The only browser test in `npm test`. It visits every view, using nothing but the keyboard.
import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { pushProfiles } from "../../demo/push.ts";
import { HOUR_MS, Shop } from "../../demo/shop/shop.ts";
import {
  accessibilityFindings,
  browserTest,
  eventually,
  NOW_UNIX_MS,
  settle,
  type UiDriver,
} from "./harness/index.ts";

const MAX_TAB_STOPS = 60;

browserTest("a keyboard user gets from the start page to the slow function", async (ui) => {
  const page = await ui.open("", { server: await shopServer(ui) });
  await activate(page, /2\.14\.0 needs/u);
  await expectText(page, /\d\d% more CPU.*for the same work/su);
  await activate(page, /promo\.\(\*Rule\)\.Matches.*regexp\.MustCompile/su);
  expect(await page.getByLabel("Lines of B").innerText()).toContain("rule.go:132");
  expect(await accessibilityFindings(page)).toEqual([]);

  await activate(page, /^Services$/u, "Shift+Tab");
  await page.keyboard.press("/");
  await page.keyboard.type("check");
  await page.keyboard.press("Enter");
  await expectText(page, /promo\.\(\*Rule\)\.Matches\s+calls regexp\.MustCompile/u);

  await activate(page, /^Open a file$/u, "Shift+Tab");
  await expectText(page, /Drop a/iu);
  await activate(page, /^Server$/u);
  await expectText(page, /Processes/u);
});

/**
 * Returns the shared shop server if there is one. `npm test` has none, so this function then starts
 * a server, and loads only two services to keep the test fast.
 */
async function shopServer(ui: UiDriver): Promise<{ url: string }> {
  if (process.env["SHOP_URL"] !== undefined) return { url: ui.shopUrl };
  const server = await ui.startServer();
  const profiles = new Shop(NOW_UNIX_MS)
    .profilesBetween(NOW_UNIX_MS - 3.25 * HOUR_MS, NOW_UNIX_MS)
    .filter(
      ({ service, profiler }) => ["checkout", "search"].includes(service) && profiler === "process_cpu",
    );
  await pushProfiles(server.url, profiles);
  return server;
}

/** Tabs to the control with the given text, checks that it has a focus ring, and presses Enter. */
async function activate(page: Page, label: RegExp, key = "Tab"): Promise<void> {
  const visited: string[] = [];
  while (visited.length < MAX_TAB_STOPS) {
    await page.keyboard.press(key);
    const { text, outline } = await page.evaluate(() => {
      const control = document.querySelector("a:focus, button:focus");
      return { text: control?.textContent ?? "", outline: control && getComputedStyle(control).outlineStyle };
    });
    if (label.test(text)) {
      expect(outline).not.toBe("none");
      await page.keyboard.press("Enter");
      return settle(page);
    }
    visited.push(text);
  }
  throw new Error(`${key} did not reach ${label}, only: ${visited.join(" | ")}`);
}

async function expectText(page: Page, text: RegExp): Promise<void> {
  await eventually(async () => expect(await page.locator("main").innerText()).toMatch(text));
}
