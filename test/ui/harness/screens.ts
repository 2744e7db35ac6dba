import { HOUR_MS } from "@hearth/runtime/time-units";
import type { Page } from "playwright-core";

import { Shop } from "../../../demo/shop/shop.ts";
import { settle } from "./network.ts";
import { NOW_UNIX_MS } from "./servers.ts";
import type { OpenOptions, UiDriver } from "./ui-driver.ts";

/** A typical state of each view, with a text that appears once the view shows its data. */
const SCREENS = {
  services: { path: "", text: /11 services/u },
  service: { path: "service?service=checkout", text: /2\.14\.0 needs/u },
  compare: {
    path: 'compare?service=checkout&a=version="2.13.2"&b=version="2.14.0"',
    text: /regexp\.MustCompile/u,
  },
  file: { path: "file", text: /Libraries/u },
  server: { path: "status", text: /Processes/u },
};

export type Screen = keyof typeof SCREENS;
export const SCREEN_NAMES = Object.keys(SCREENS) as Screen[];

export async function openScreen(ui: UiDriver, screen: Screen, options: OpenOptions = {}): Promise<Page> {
  const { path, text } = SCREENS[screen];
  const page = await ui.open(path, options);
  if (screen === "file") await page.locator('input[type="file"]').first().setInputFiles(exampleFile());
  await page.getByText(text).first().waitFor({ state: "attached" });
  await settle(page);
  return page;
}

function exampleFile(): { name: string; mimeType: string; buffer: Buffer } {
  const profile = new Shop(NOW_UNIX_MS)
    .profilesBetween(NOW_UNIX_MS - HOUR_MS, NOW_UNIX_MS)
    .find(({ service }) => service === "search");
  const buffer = Buffer.from(profile?.generate().pprof ?? []);
  return { name: "search.pprof", mimeType: "application/octet-stream", buffer };
}
