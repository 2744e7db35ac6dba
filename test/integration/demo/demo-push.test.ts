import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { pushProfiles } from "../../../demo/push.ts";
import { Shop } from "../../../demo/shop/shop.ts";

const NOW_MS = Date.UTC(2026, 0, 1);
const profiles = new Shop(NOW_MS).profilesBetween(NOW_MS - MINUTE_MS, NOW_MS).slice(0, 1);

describe("the demo's pushes", () => {
  it.each<{ name: string; actions: (number | "reset")[]; want: unknown }>([
    { name: "outlast a long outage", actions: [...Array<number>(30).fill(503), 429, 200], want: "stored" },
    { name: "are retried if the connection breaks", actions: ["reset", 200], want: "stored" },
    { name: "fail if they are rejected", actions: [400], want: expect.stringContaining("status 400") },
  ])("$name", async ({ actions, want }) => {
    const waiting = [...actions];
    await using server = createServer((request, response) => {
      const action = waiting.shift() ?? 500;
      request
        .resume()
        .on("end", () => (action === "reset" ? response.destroy() : response.writeHead(action).end()));
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const outcome = await pushProfiles(url, profiles, { clock: { sleep: async () => {} } }).then(
      () => "stored",
      String,
    );
    expect({ outcome, waiting }).toEqual({ outcome: want, waiting: [] });
  });
});
