import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

import type * as Axe from "axe-core";
import type { Page } from "playwright-core";

/** Defined in the page once the library has been injected. */
declare const axe: typeof Axe;

const AXE_PATH = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** Runs axe-core with its default rules, which include contrast, and describes each finding. */
export async function accessibilityFindings(page: Page): Promise<string[]> {
  // Inject axe-core with `evaluate`, because the content security policy blocks inline scripts.
  if (await page.evaluate(() => typeof axe === "undefined"))
    await page.evaluate(readFileSync(AXE_PATH, "utf8"));
  return page.evaluate(async () => {
    const { violations } = await axe.run({ preload: false, resultTypes: ["violations"] });
    return violations.map(
      ({ id, nodes }) =>
        `${id} (${nodes.length}×): ${nodes[0]?.html.slice(0, 200)}\n${nodes[0]?.failureSummary}`,
    );
  });
}

/**
 * Describes the elements that scroll sideways. Ignores those that are allowed to: code blocks, text
 * fields and the tables on operator pages (`.wide`).
 */
export function sidewaysScrollers(page: Page): Promise<string[]> {
  return page.evaluate(() =>
    [...document.querySelectorAll(":not(pre, input, textarea, .wide)")]
      .filter((element) => element.scrollWidth > element.clientWidth)
      .filter(
        (element) =>
          element === document.documentElement || /auto|scroll/u.test(getComputedStyle(element).overflowX),
      )
      .map(
        ({ localName, className, scrollWidth, clientWidth }) =>
          `<${localName} class="${className}"> is ${scrollWidth - clientWidth} px too wide`,
      ),
  );
}
