import { CPU_TYPE_ID } from "@hearth/reports/text/profile-types";
import { afterEach, expect, it, jest } from "@jest/globals";

import { rangeOfSteps } from "./axes.ts";
import { fetchChart, fetchValueLevels, type ChartRequest } from "./fetch-chart.ts";
import { indexRangesOf } from "./paths.ts";

const at = (clock: string): number => Date.parse(`2026-03-10T${clock}Z`);
const UPLOADS_MS = ["17:07:33", "17:11:50", "17:19:21"].map(at);

afterEach(() => void jest.restoreAllMocks());

/** Responds to `SelectSeries` for profiles that each have a second of CPU time, and no duration. */
function serve(timesMs: readonly number[]): void {
  jest.spyOn(globalThis, "fetch").mockImplementation(async (_, init) => {
    const { start, end, step } = JSON.parse(init!.body as string) as Record<"start" | "end" | "step", number>;
    const steps = Map.groupBy(timesMs, (ms) => start + Math.ceil((ms - start) / (step * 1000)) * step * 1000);
    const points = Array.from(steps, ([timestamp, { length }]) => ({ timestamp, value: length * 1e9 }));
    return Response.json({
      series: [{ points: points.filter(({ timestamp }) => timestamp >= start && timestamp <= end) }],
    });
  });
}

function requestFor(from: string, now: string, intervalMs: number): ChartRequest {
  const selection = { typeId: CPU_TYPE_ID, selector: "{}", fromMs: at(from), toMs: at("17:21:00") };
  return { selection, splitBy: "", intervalMs, ratesFromMs: 0, nowMs: at(now) };
}

it.each([
  { name: "in a range that ends now", from: "17:07:00", now: "17:21:00" },
  { name: "on a later visit", from: "17:07:00", now: "19:00:00" },
  { name: "in a range of an hour", from: "16:21:00", now: "17:21:00" },
])("three uploads at odd times are three blocks $name", async ({ from, now }) => {
  serve(UPLOADS_MS);
  const request = requestFor(from, now, 257_000);
  const { signal } = new AbortController();
  const { grid, overall } = await fetchChart(request, signal);
  expect(rangeOfSteps(grid, 0, grid.stepCount - 1)).toEqual({ fromMs: at(from), toMs: at("17:21:00") });
  expect(indexRangesOf(overall, Number.isFinite).map(({ start }) => start)).toEqual(
    UPLOADS_MS.map((ms) => Math.floor((ms - grid.startMs) / grid.stepMs)),
  );
  expect((await fetchValueLevels(request, signal))[0]!.levels).toEqual(overall);
});

it("a service that reports every five minutes is a flat line, after one request", async () => {
  serve(Array.from({ length: 40 }, (_, index) => at("17:20:00") - index * 300_000));
  const { overall } = await fetchChart(
    requestFor("14:21:00", "17:21:00", 300_000),
    new AbortController().signal,
  );
  expect(new Set(overall)).toEqual(new Set([1e9 / 300]));
  expect(fetch).toHaveBeenCalledTimes(1);
});
