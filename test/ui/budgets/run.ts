/**
 * Measures the UI against its budgets, in Chromium and with the demo's data:
 *
 *   npm run bench -- ui
 */
import { join } from "node:path";

import { buildSync } from "esbuild";
import type { Page } from "playwright-core";

import { buildBundle } from "../../../ui/src/bundle/build.ts";
import { launchChromium } from "../harness/chromium.ts";
import { startShopServer } from "../harness/servers.ts";
import { UiDriver } from "../harness/ui-driver.ts";

const RUNS = 15;
const SCREENS = {
  Services: ["", "tbody tr"],
  Service: ["service?service=checkout", ".flame canvas"],
  Compare: ['compare?service=checkout&a=version="2.13.2"&b=version="2.14.0"', ".flame canvas"],
} as const;

function report(name: string, values: readonly number[], budget: string): void {
  const sorted = values.toSorted((a, b) => a - b).map((value) => value.toFixed(1));
  const range = values.length > 1 ? `; range ${sorted[0]} to ${sorted.at(-1)}` : "";
  process.stdout.write(
    `${name.padEnd(28)}${sorted[values.length >> 1]!.padStart(7)}  (budget ${budget}${range})\n`,
  );
}

/**
 * Runs in the page. Sets a performance mark after the first paint in which an element matches
 * `selector` and nothing is loading.
 */
function markCompletion(selector: string): void {
  const observer = new MutationObserver(() => {
    if (!document.querySelector(selector) || document.querySelector('[aria-busy="true"]')) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => performance.mark("complete")));
  });
  observer.observe(document, { subtree: true, childList: true, attributes: true });
}

async function timeLoad(page: Page, path: string): Promise<number> {
  await page.goto(path, { waitUntil: "commit" });
  return page.evaluate(
    () =>
      new Promise<number>((resolve) => {
        new PerformanceObserver((list) => resolve(list.getEntries()[0]!.startTime)).observe({
          type: "mark",
          buffered: true,
        });
      }),
  );
}

const { files, manifest } = await buildBundle(join(import.meta.dirname, "../../../ui"), "package");
const kilobytes = (name: string): number => (files.get(`${name}.gz`) ?? files.get(name)!).length / 1000;
for (const [view, scripts] of Object.entries(manifest.viewScripts)) {
  const total = [manifest.script, ...scripts].reduce((sum, name) => sum + kilobytes(name), 0);
  report(`scripts of ${view}, gzipped`, [total], "60 kB");
}
report("style, gzipped", [kilobytes(manifest.style)], "10 kB");
report("font", [kilobytes(manifest.font)], "50 kB");

await using server = await startShopServer();
await using browser = await launchChromium();
for (const [name, [path, selector]] of Object.entries(SCREENS)) {
  const [first, later]: [number[], number[]] = [[], []];
  for (let run = 0; run < RUNS; run++) {
    await using ui = new UiDriver(browser);
    const page = await ui.open("about:blank", { server });
    await page.addInitScript(markCompletion, selector);
    first.push(await timeLoad(page, `./${path}`));
    later.push(await timeLoad(page, `./${path}`));
  }
  report(`${name}, first visit`, first, "500 ms");
  report(`${name}, assets cached`, later, "500 ms");
}

await using ui = new UiDriver(browser);
const page = await ui.open("file", { server });
const [script] = buildSync({
  entryPoints: [join(import.meta.dirname, "paint.ts")],
  bundle: true,
  write: false,
  globalName: "bench",
}).outputFiles;
for (const [frameCount, budget] of [
  [16_000, "16 ms"],
  [200_000, "50 ms"],
] as const)
  report(
    `paint, ${frameCount} frames`,
    await page.evaluate(`${script!.text}; bench.timePaints(${frameCount})`),
    budget,
  );
