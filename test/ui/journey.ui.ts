// Visits every view, using nothing but the keyboard.
import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { accessibilityFindings, browserTest, eventually, settle } from "./harness/index.ts";

const MAX_TAB_STOPS = 60;

browserTest("a keyboard user gets from the start page to the slow function", async (ui) => {
  const page = await ui.open("");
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
