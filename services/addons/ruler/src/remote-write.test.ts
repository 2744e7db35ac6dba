import { systemClock } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { expect, it } from "@jest/globals";

import { rulerMetrics } from "./metrics.ts";
import { Receiver } from "./remote-write.ts";

it("gives the receiver's status to the tenant, and its text only to the log", async () => {
  const { logger, events } = memoryLogger();
  const client = { exchange: () => Promise.resolve({ status: 400, text: "no backend at 10.0.0.7" }) };
  const receiver = new Receiver(
    { remoteWriteUrl: "http://receiver", givenHeaders: [] },
    { client, logger, clock: systemClock, metrics: rulerMetrics(new MetricRegistry()) },
  );
  expect(await receiver.deliver("acme", [], new AbortController().signal)).toEqual({
    type: "rejected",
    problem: "the receiver rejected the samples with status 400",
  });
  expect(events).toMatchObject([{ fields: { response: "no backend at 10.0.0.7" } }]);
});
