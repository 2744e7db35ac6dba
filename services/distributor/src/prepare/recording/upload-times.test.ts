import { readFileSync } from "node:fs";
import { expect, it } from "@jest/globals";

import { NOW_MS, testBench } from "../../../test/support/fakes.ts";
import { upload } from "../../../test/support/upload.ts";

const lasting = (seconds: number): string =>
  JSON.stringify({
    shared: { frames: [{ name: "main" }] },
    profiles: [{ type: "sampled", unit: "seconds", endValue: seconds, samples: [[0]], weights: [1] }],
  });

// Each `want` is the start in seconds after now, and the duration.
it.each([
  { name: "has just ended", body: lasting(300), query: "", want: [-300, 300] },
  { name: "starts at from", body: lasting(300), query: "from=now-20m", want: [-1200, 300] },
  { name: "ends at until", body: lasting(300), query: "until=now-1m", want: [-360, 300] },
  { name: "fills a stated window", body: lasting(30), query: "from=now-2m&until=now", want: [-120, 120] },
  {
    name: "keeps its length in an empty window",
    body: lasting(30),
    query: "from=now&until=now",
    want: [0, 30],
  },
  { name: "is not too old for being long", body: lasting(7200), query: "", want: [-3240, 7200] },
  { name: "without a length has the time of its upload", body: "main;work 3\n", query: "", want: [0, 0] },
])("a file without a date $name", async ({ body, query, want }) => {
  const bench = testBench();
  await upload(bench, { body, query: { format: "", ...Object.fromEntries(new URLSearchParams(query)) } });
  const { timeMs, durationNanos } = bench.writer.columns[0]!.rows;
  expect([(timeMs[0]! - NOW_MS) / 1000, durationNanos[0]! / 1e9]).toEqual(want);
});

it("a recording with a date ends at until, and keeps its length", async () => {
  const bench = testBench();
  const body = readFileSync(new URL("../../../../../docs/examples/app.jfr.gz", import.meta.url));
  await upload(bench, { body, query: { format: "jfr", until: "now" } });
  const { timeMs, durationNanos } = bench.writer.columns[0]!.rows;
  expect(durationNanos[0]).toBeGreaterThan(1e9);
  expect(Math.abs(timeMs[0]! + durationNanos[0]! / 1e6 - NOW_MS)).toBeLessThan(1);
});
