import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { loadTrim, MIN_GROWTH_BYTES, trimUntil } from "./trim-malloc.ts";

const START_BYTES = 100 * 2 ** 20;

it.each([
  { state: "has hardly grown", growth: MIN_GROWTH_BYTES - 1, limit: Infinity, loads: 0, trims: 0 },
  { state: "has grown", growth: MIN_GROWTH_BYTES, limit: Infinity, loads: 1, trims: 12 },
  { state: "is near its limit", growth: MIN_GROWTH_BYTES, limit: 2 * START_BYTES, loads: 1, trims: 111 },
])("trims $trims times a minute in a process that $state", async ({ growth, limit, ...expected }) => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const counts = { loads: 0, trims: 0 };
  let usedBytes = START_BYTES;
  const load = async () => {
    counts.loads++;
    return async () => counts.trims++;
  };
  const running = trimUntil(limit, { clock, usedBytes: () => usedBytes, loadTrim: load }, stop.signal);
  usedBytes += growth;
  await clock.advance(60_000);
  stop.abort(new Error("stopped"));
  await expect(running).rejects.toThrow("stopped");
  expect(counts).toEqual({ loads: expected.loads, trims: expected.trims });
});

it("can call malloc_trim exactly where the C library is glibc", async () => {
  Object.assign(process.report, { excludeNetwork: true });
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  const trim = await loadTrim();
  expect(typeof (await trim?.())).toBe(header.glibcVersionRuntime ? "number" : "undefined");
});
