import { existsSync } from "node:fs";
import { join } from "node:path";

import type { Browser } from "playwright-core";

import { findProgram } from "../../support/commands.ts";

export const CHROMIUM_MISSING =
  "Chromium was not found on the PATH. Install it (on Debian: npm run tools -- ui), or set CHROMIUM_PATH.";

const DISABLED_FEATURES = [
  // Even headless Chromium renders parts of its toolbar as web pages, which slows down every test.
  "InitialWebUI",
  "PreloadTopChromeWebUI",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "WebUIOmniboxPopup",
  "WebUIReloadButton",
  "SpareRendererForSitePerProcess",
  // Our `--disable-features` flag overrides Playwright's, so repeat the entries that we need.
  "AimEnabled",
  "DestroyProfileOnBrowserClose",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "Translate",
];

export function findChromium(): string | undefined {
  const configured = process.env["CHROMIUM_PATH"];
  if (!configured) return ["chromium", "chromium-browser", "google-chrome"].map(findProgram).find(Boolean);
  if (!existsSync(configured)) throw new Error(`CHROMIUM_PATH is "${configured}", but there is no such file`);
  return configured;
}

export async function launchChromium(): Promise<Browser> {
  const executablePath = findChromium();
  if (executablePath === undefined) throw new Error(CHROMIUM_MISSING);
  const { chromium } = await import("playwright-core");
  return chromium.launch({
    executablePath,
    // Our font configuration and the flags for hinting and LCD text make screenshots independent of
    // the system's settings.
    env: { ...process.env, FONTCONFIG_FILE: join(import.meta.dirname, "fonts.conf") },
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--font-render-hinting=none",
      "--disable-lcd-text",
      `--disable-features=${DISABLED_FEATURES.join(",")}`,
    ],
  });
}
