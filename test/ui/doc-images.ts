// `npm run generate -- screenshots` runs this script to take the screenshots in docs/images.
import { join } from "node:path";

import { INCIDENTS } from "../interop/incidents/incidents.ts";
import { launchChromium } from "./harness/chromium.ts";
import { openScreen, SCREEN_NAMES, type Screen } from "./harness/screens.ts";
import { startShopServer } from "./harness/servers.ts";
import { UiDriver, type OpenOptions } from "./harness/ui-driver.ts";
import { investigate, startIncidentServer } from "./investigate.ts";

const FOLDER = join(import.meta.dirname, "..", "..", "docs", "images");

await using browser = await launchChromium();
await using server = await startShopServer();

async function capture(name: string, screen: Screen, options: OpenOptions = {}): Promise<void> {
  await using ui = new UiDriver(browser);
  const page = await openScreen(ui, screen, { ...options, server });
  await page.screenshot({ path: join(FOLDER, `${name}.png`), animations: "disabled" });
  process.stdout.write(`docs/images/${name}.png\n`);
}

for (const screen of SCREEN_NAMES) await capture(screen, screen);
await capture("service-phone", "service", { size: "phone", theme: "dark" });

await using incidents = await startIncidentServer();
const GUIDES = {
  "cpu-spike": "prometheus",
  "growing-memory": "pushgateway",
  "slow-endpoint": "wiremock-shop",
};
for (const [name, service] of Object.entries(GUIDES)) {
  await using ui = new UiDriver(browser);
  const page = await investigate(
    ui,
    INCIDENTS.find((each) => each.service === service)!,
    incidents,
  );
  await page.screenshot({ path: join(FOLDER, `${name}.png`), animations: "disabled" });
}
