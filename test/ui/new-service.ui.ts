import { expect } from "@jest/globals";

import { nightlyTest, NOW_UNIX_MS } from "./harness/index.ts";
import { choose, pushOneCore } from "./page-actions.ts";

for (const { name, start, before, after } of [
  { name: "from the Server view", start: "", before: "Server", after: "cart" },
  { name: "with Refresh on an empty server", start: "service?service=cart", after: "Refresh" },
])
  nightlyTest(`a service whose first profile has just arrived is found ${name}`, async (ui) => {
    const server = await ui.startServer();
    const page = await ui.open(start, { server, nowUnixMs: NOW_UNIX_MS - 30_000 });
    if (before) await choose(page, before);
    await pushOneCore(server.url, "cart");
    await page.evaluate((unixMs) => void (Date.now = () => unixMs), NOW_UNIX_MS);
    await choose(page, after);
    expect(await page.innerText("main")).toContain("cores");
  });
