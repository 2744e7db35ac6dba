import { describe, expect, it } from "@jest/globals";
import { ManualClock } from "@hearth/testing";

import { Drain } from "./drain.ts";

describe("Drain", () => {
  it.each([
    { name: "ends at once if there are only probes", url: "/ready?scope=process", seconds: 20, wantMs: 0 },
    { name: "ends two seconds after the last request", url: "/ingest", seconds: 3, wantMs: 5_000 },
    { name: "ends at its limit if requests keep coming", url: "/ingest", seconds: 20, wantMs: 10_000 },
  ])("$name", async ({ url, seconds, wantMs }) => {
    const clock = new ManualClock();
    const drain = new Drain(clock);
    drain.noteRequest(url);
    const endMs = drain.untilQuiet(10_000).then(() => clock.monotonicMs());
    for (let second = 1; second <= 20; second++) {
      await clock.advance(1_000);
      if (second <= seconds) drain.noteRequest(url);
    }
    expect(await endMs).toBe(wantMs);
  });
});
