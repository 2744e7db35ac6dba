import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { distributorMetrics } from "../metrics.ts";
import { bodyCopy, Mirror } from "./mirror.ts";

describe("Mirror", () => {
  it("uses its own credentials, and bounds memory and time if the other server hangs", async () => {
    await using server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const mirrorUrl = `http://user:s%40cret@127.0.0.1:${(server.address() as AddressInfo).port}/prefix/`;
    const [clock, registry, { logger, events }] = [new ManualClock(), new MetricRegistry(), memoryLogger()];
    const mirror = new Mirror(
      { mirrorUrl, mirrorTimeoutMs: 60_000, mirrorMaxInFlightBytes: 100_000 },
      { clock, logger, metrics: distributorMetrics(registry) },
    );
    const copy = bodyCopy("/ingest?name=a", { authorization: "Bearer client" }, new Uint8Array(10));
    for (let n = 0; n < 3; n++)
      mirror.follow(Promise.resolve(), { tenant: "acme", report: {}, copy: () => copy });
    const [{ url, headers }] = (await once(server, "request")) as [IncomingMessage];
    await clock.advance(60_000);
    await mirror[Symbol.asyncDispose]();

    expect(url).toBe("/prefix/ingest?name=a");
    expect(headers).toMatchObject({ authorization: `Basic ${btoa("user:s@cret")}`, "x-scope-orgid": "acme" });
    const { body } = await registry.expose();
    expect(body).toContain('mirrored_requests_total{outcome="dropped"} 2');
    expect(body).toContain('mirrored_requests_total{outcome="failed"} 1');
    expect(events).toHaveLength(2);
    expect(JSON.stringify(events)).not.toContain("cret");
  });
});
