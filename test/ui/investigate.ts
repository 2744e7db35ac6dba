import type { Page } from "playwright-core";

import { type Incident, RECORDED_MS } from "../interop/incidents/incidents.ts";
import { replayIncidents } from "../interop/incidents/replay.ts";
import { settle } from "./harness/network.ts";
import { NOW_UNIX_MS, startServer, type TestServer } from "./harness/servers.ts";
import type { UiDriver } from "./harness/ui-driver.ts";

export const LAPTOP = { width: 1366, height: 800 };
const LINKS = { cores: "CPU", bytes: "memory", seconds: "waiting" };
const RANGE_MS = 15 * 60_000;

export async function startIncidentServer(): Promise<TestServer> {
  const server = await startServer([]);
  await replayIncidents(server, { endUnixMs: NOW_UNIX_MS }, new AbortController().signal);
  return server;
}

/**
 * Goes from the start page to an incident's explanation with one click. Only wiremock needs a drag
 * too, because its JIT compiler has caused a higher peak than the incident.
 */
export async function investigate(ui: UiDriver, incident: Incident, server: TestServer): Promise<Page> {
  const page = await ui.open("?from=now-15m", { server, context: { viewport: LAPTOP } });
  const row = page
    .getByRole("row")
    .filter({ has: page.getByRole("link", { name: incident.service, exact: true }) });
  await row.getByRole("link", { name: LINKS[incident.trueAmount.unit], exact: true }).click();
  await page.getByLabel("Explanation").waitFor();
  await settle(page);
  if (incident.service === "wiremock") {
    const { x, y, width } = (await page.getByRole("slider").boundingBox())!;
    const xOf = (timeMs: number): number => x + width * (1 - (RECORDED_MS - timeMs) / RANGE_MS);
    await page.mouse.move(xOf(incident.startMs) + 20, y + 40);
    await page.mouse.down();
    await page.mouse.move(xOf(incident.endMs), y + 40);
    await page.mouse.up();
  }
  await page.mouse.move(0, 0);
  await settle(page);
  return page;
}
