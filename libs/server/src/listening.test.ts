import { networkInterfaces } from "node:os";

import { describe, expect, it } from "@jest/globals";

import { startServer } from "../test/support/start-server.ts";

/** The loopback addresses of this machine: `127.0.0.1`, plus `::1` if it supports IPv6. */
const loopback = Object.values(networkInterfaces())
  .flatMap((addresses) => addresses ?? [])
  .filter(({ internal }) => internal)
  .map(({ address, family }) => (family === "IPv6" ? `[${address}]` : address));

describe.each([
  { name: "without a configured address", configured: "" },
  { name: "at localhost", configured: "localhost" },
])("a server $name", ({ configured }) => {
  it.each(loopback)("responds at %s", async (host) => {
    await using running = await startServer({ settings: { host: configured } });
    const response = await fetch(`http://${host}:${running.port}/live`);
    expect(response.status).toBe(200);
  });
});
