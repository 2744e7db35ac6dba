import { MemoryObjectStore } from "@hearth/object-store/testing";
import { untilAborted } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { StallDetector } from "./stall-detector.ts";

it.each([
  {
    name: "blames a bucket that hangs",
    readMs: 1e6,
    want: "object storage failed to respond to reads for 29500 ms; retry",
  },
  { name: "does not blame a bucket that serves a long query", readMs: 1000, want: "timeout" },
])("StallDetector $name", async ({ readMs, want }) => {
  const clock = new ManualClock();
  const getRange = (_key: string, _range: unknown, signal: AbortSignal) =>
    clock.sleep(readMs, signal).then(() => new Uint8Array(1));
  const reads = new StallDetector(Object.assign(new MemoryObjectStore({ clock }), { getRange }), clock);
  const caller = new AbortController();
  const query = async (signal: AbortSignal): Promise<never> => {
    for (;;) await untilAborted(reads.getRange("key", { offset: 0, length: 1 }, signal), signal);
  };
  const outcome = reads.run(30_000, query, caller.signal).catch((error: Error) => error.message);
  await clock.advance(30_000);
  caller.abort(new Error("timeout"));
  expect(await outcome).toBe(want);
});
