// The other tests rely on the harness to notice problems. These tests cause problems on purpose,
// and check that the harness reports them.
import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import {
  accessibilityFindings,
  browserTest,
  eventually,
  NOW_UNIX_MS,
  saveScreenshot,
  sidewaysScrollers,
  type UiDriver,
} from "./harness/index.ts";

function openHtml(ui: UiDriver, body: string, policy = ""): Promise<Page> {
  const headers = { "content-type": "text/html", "content-security-policy": policy };
  return ui.open("", { prepare: (page) => page.route("**", (route) => route.fulfill({ body, headers })) });
}

browserTest("the harness notices errors, CSP violations and third-party requests", async (ui) => {
  const script = `<script>console.error("logged"); throw new Error("thrown")</script>`;
  await openHtml(ui, `${script}<p style="color: red"><img src="http://third.invalid/">`, "style-src 'none'");
  for (const expected of [
    "console: logged",
    "thrown",
    "CSP violation: style-src",
    "request: http://third.invalid/",
  ])
    await eventually(() => expect(ui.errors.join("\n")).toContain(expected));
  ui.allowErrors(/./u);
});

browserTest("the harness notices low contrast and sideways scrolling", async (ui) => {
  const page = await openHtml(ui, `<!doctype html><p style="color: #ccc; width: 2000px">Faint and wide</p>`);
  expect(await accessibilityFindings(page)).toContainEqual(expect.stringContaining("color-contrast"));
  expect(await sidewaysScrollers(page)).toEqual([expect.stringContaining("<html")]);
});

browserTest("the harness freezes the clock, and works under a strict CSP", async (ui) => {
  const page = await openHtml(ui, "<input>", "default-src 'none'");
  await accessibilityFindings(page);
  await saveScreenshot(page, "harness");
  expect(await page.evaluate(() => [Date.now(), new Date().getHours()])).toEqual([NOW_UNIX_MS, 19]);
});
