// Screenshots are compared as thumbnails. Averaging over blocks of pixels hides how a particular
// Chromium version smooths text, and keeps the baselines small. A thumbnail reveals changes in
// layout and color, but not in single words or digits: tests must check those as text.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Page } from "playwright-core";
import { PNG } from "pngjs";

import { settle } from "./network.ts";

const BLOCK_PIXELS = 8;
/** Two blocks differ if a color channel differs by more than this, out of 255. */
const CHANNEL_TOLERANCE = 20;
const MAX_DIFFERING_SHARE = 0.005;
const CHANNELS = 4;
const UPDATE_HINT = "if the screenshot looks right, run npm run suite -- ui --update";

export function screenshotPath(name: string): string {
  const folder = join(import.meta.dirname, "..", "screenshots");
  mkdirSync(folder, { recursive: true });
  return join(folder, `${name}.png`);
}

/** Saves a screenshot in `test/ui/screenshots` for people to look at. */
export async function saveScreenshot(page: Page, name: string): Promise<Buffer> {
  await settle(page);
  return page.screenshot({ path: screenshotPath(name), animations: "disabled" });
}

/** Saves a screenshot, and describes how it differs from its baseline, if it does. */
export async function screenshotDifferences(page: Page, name: string): Promise<string[]> {
  const actual = thumbnail(PNG.sync.read(await saveScreenshot(page, name)));
  for (const area of await volatileAreas(page)) erase(actual, area);
  const path = join(import.meta.dirname, "..", "baselines", `${name}.png`);
  const share = existsSync(path) ? differingShare(actual, PNG.sync.read(readFileSync(path))) : 1;
  if (process.env["UPDATE_BASELINES"] === "true") {
    if (share > 0) writeFileSync(path, PNG.sync.write(actual));
    return [];
  }
  if (share <= MAX_DIFFERING_SHARE) return [];
  const problem = existsSync(path)
    ? `differs from its baseline in ${(100 * share).toFixed(1)}% of its area`
    : "has no baseline";
  return [`${screenshotPath(name)} ${problem}; ${UPDATE_HINT}`];
}

type Area = Pick<DOMRect, "left" | "top" | "right" | "bottom">;

/** Finds content that differs between runs, or that is set in the system's monospace font. */
function volatileAreas(page: Page): Promise<Area[]> {
  return page
    .locator("[data-volatile], code, pre")
    .evaluateAll((elements) => elements.map((element) => element.getBoundingClientRect().toJSON() as Area));
}

function thumbnail({ width, height, data }: PNG): PNG {
  const small = new PNG({
    width: Math.floor(width / BLOCK_PIXELS),
    height: Math.floor(height / BLOCK_PIXELS),
  });
  const sums = new Uint32Array(small.data.length);
  for (let y = 0; y < small.height * BLOCK_PIXELS; y++) {
    for (let x = 0; x < small.width * BLOCK_PIXELS; x++) {
      const block = Math.floor(y / BLOCK_PIXELS) * small.width + Math.floor(x / BLOCK_PIXELS);
      for (let channel = 0; channel < CHANNELS; channel++)
        sums[block * CHANNELS + channel]! += data[(y * width + x) * CHANNELS + channel]!;
    }
  }
  small.data.set(sums.map((sum) => sum / BLOCK_PIXELS ** 2));
  return small;
}

/** Makes the blocks that touch the area transparent. Transparent blocks are not compared. */
function erase({ width, height, data }: PNG, area: Area): void {
  const left = Math.max(0, Math.floor(area.left / BLOCK_PIXELS));
  const right = Math.min(width, Math.ceil(area.right / BLOCK_PIXELS));
  const bottom = Math.min(height, Math.ceil(area.bottom / BLOCK_PIXELS));
  if (left >= right) return;
  for (let y = Math.max(0, Math.floor(area.top / BLOCK_PIXELS)); y < bottom; y++)
    data.fill(0, (y * width + left) * CHANNELS, (y * width + right) * CHANNELS);
}

function differingShare(a: PNG, b: PNG): number {
  if (a.width !== b.width || a.height !== b.height) return 1;
  let count = 0;
  for (let at = 0; at < a.data.length; at += CHANNELS) {
    const isOpaque = a.data[at + 3] !== 0 && b.data[at + 3] !== 0;
    if (isOpaque && [at, at + 1, at + 2].some((i) => Math.abs(a.data[i]! - b.data[i]!) > CHANNEL_TOLERANCE))
      count++;
  }
  return count / (a.width * a.height);
}
