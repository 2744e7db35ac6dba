/** The detector of anomalies reads totals by instance and by endpoint, without idle threads. */
import { decodeUsage, type UsageQuery } from "@hearth/analysis/queries";
import { mergeUsage } from "@hearth/analysis/usage";
import { kindOfLevel, rollupPeriodOf } from "@hearth/block";
import { ENDPOINT_LABELS, INSTANCE_LABELS } from "@hearth/labels/identity";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { corrupt } from "../../../services/query-backend/test/support/query-blocks.ts";
import { ClientQuery } from "../../../services/query-frontend/src/client-query.ts";
import { fetchUsage } from "../../../services/query-frontend/src/queries/usage/usage-query.ts";
import { callOf } from "../../../services/query-frontend/test/fakes.ts";
import { storeBlocks } from "./bucket.ts";
import { CALM, CLUSTER, FIRST_MS } from "./fleet.ts";
import { CPU } from "./model.ts";
import { openWorld } from "./world.ts";

const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const TYPE = "__profile_type__";
const MINUTES = 10;
const GRID = { startMs: FIRST_MS, stepMs: MINUTE_MS, stepCount: 60 };
const HOURLY = { startMs: FIRST_MS, stepMs: HOUR_MS, stepCount: 1 };
const ROLLUP = [rollupPeriodOf(kindOfLevel(8), FIRST_MS)!];

/** Each row has 100 in a worker that waits for work, and 10 in a request. */
function rowsOf(labelSets: readonly RowSketch["labels"][]): RowSketch[] {
  const samples = [["worker;runtime.selectgo", 100n] as const, ["worker;serve;query", 10n] as const];
  return Array.from({ length: 4 * MINUTES }, (_, round) =>
    labelSets.flatMap((labels, i) =>
      [CPU, WALL].map((type) => ({
        labels: { [TYPE]: type, service_name: "shop", ...labels },
        timeMs: FIRST_MS + round * 15_000,
        id: round * labelSets.length + i,
        samples,
        idle: type === WALL ? 100 : 0,
      })),
    ),
  ).flat();
}

/** Returns the totals by the values of the `groupBy` labels, and what was read for them. */
async function read(stored: Awaited<ReturnType<typeof storeBlocks>>, query: Partial<UsageQuery>) {
  const { test } = openWorld(stored, CLUSTER, () => CALM);
  const clientQuery = new ClientQuery(new Headers({ "X-Hearth-Explain": "true" }), test.clock);
  const range = { startMs: FIRST_MS, endMs: FIRST_MS + HOUR_MS - 1 };
  const whole = { range, matchers: [], grid: GRID, groupBy: [TYPE], withoutIdle: true, ...query };
  const usage = await fetchUsage(test.frontend, whole, callOf({ clientQuery }));
  const groups = Map.groupBy(decodeUsage(usage).groups, ({ labels }) =>
    whole.groupBy.flatMap((name) => labels[name]?.split(":")[0] ?? []).join(),
  );
  return {
    totals: Object.fromEntries(Array.from(groups, ([key, own]) => [key, mergeUsage(own, usage.grid).total])),
    requestCount: test.backend.requests.length,
    datasets: Object.keys(clientQuery.plans!.at(-1)!.datasets),
  };
}

describe("totals without idle threads", () => {
  const rows = rowsOf([{ pod: "a" }, { pod: "b" }]);

  it.each([
    { name: "a segment", level: 0, periods: [], grid: GRID, want: "segments" },
    { name: "sums by minute", level: 2, periods: [], grid: GRID, want: "subsamples" },
    { name: "a downsampled block", level: 5, periods: [], grid: GRID, want: "blocks" },
    { name: "a rollup's minutes", level: 2, periods: ROLLUP, grid: GRID, want: "rollups" },
    { name: "a rollup's hours", level: 2, periods: ROLLUP, grid: HOURLY, want: "rollups", talliedType: WALL },
  ])("come from $name", async ({ level, periods, want, grid, talliedType = "" }) => {
    const query = { grid, talliedType };
    const stored = await storeBlocks([{ level, rows }], periods);
    expect(await read(stored, query)).toMatchObject({
      totals: { process_cpu: 8800, wall: 800 },
      datasets: [want],
    });
    const withIdle = await read(stored, { ...query, withoutIdle: false });
    expect(withIdle.totals).toEqual({ process_cpu: 8800, wall: 8800 });
  });

  it("are the same if a filter makes the query read samples", async () => {
    const stored = await storeBlocks([{ level: 2, rows }], []);
    const { totals } = await read(stored, { selector: { withFunctions: ["worker"] } });
    expect(totals).toEqual({ process_cpu: 8800, wall: 800 });
  });
});

describe("sums by place", () => {
  const rows = rowsOf(["a", "b"].flatMap((pod) => ["/buy", "/pay"].map((route) => ({ pod, route }))));
  const byInstance = { groupBy: [TYPE, ...INSTANCE_LABELS] };
  const byEndpoint = { groupBy: [TYPE, ...ENDPOINT_LABELS], onlyEndpoints: true };
  const totalsOf = (...places: string[]) =>
    Object.fromEntries(
      places.flatMap((place) => [
        [`process_cpu,${place}`, 8800],
        [`wall,${place}`, 800],
      ]),
    );
  const DAY = [rollupPeriodOf(kindOfLevel(10), FIRST_MS)!];

  it.each([
    { name: "a block", periods: [], grid: GRID, want: "subsamples", requestCount: 1 },
    { name: "the rollup of an hour", periods: ROLLUP, grid: GRID, want: "rollups", requestCount: 1 },
    { name: "the rollup of a day by the hour", periods: DAY, grid: HOURLY, want: "rollups", requestCount: 1 },
    {
      name: "the blocks of a day by the minute",
      periods: DAY,
      grid: GRID,
      want: "subsamples",
      requestCount: 2,
    },
  ])("serve $name, without single rows", async ({ periods, grid, want, requestCount }) => {
    const blocks = await storeBlocks([{ level: 2, rows }], periods);
    const stored = blocks.map((block) => corrupt(block, ["profiles", "samples"]));
    const reads = { datasets: [want], requestCount };
    expect(await read(stored, { ...byInstance, grid })).toEqual({ ...reads, totals: totalsOf("a", "b") });
    expect(await read(stored, { ...byEndpoint, grid })).toEqual({
      ...reads,
      totals: totalsOf("/buy", "/pay"),
    });
  });

  it.each([[[]], [ROLLUP], [DAY]])(
    "by endpoint ask no backend if there are no endpoints",
    async (periods) => {
      const stored = await storeBlocks([{ level: 2, rows: rowsOf([{ pod: "a" }, { pod: "b" }]) }], periods);
      expect(await read(stored, byEndpoint)).toMatchObject({ totals: {}, requestCount: 0 });
    },
  );

  it("leave counts to the single rows", async () => {
    const ofCounts = rows.map((row) =>
      row.idle
        ? row
        : { ...row, labels: { ...row.labels, [TYPE]: "process_cpu:samples:count:cpu:nanoseconds" } },
    );
    const stored = await storeBlocks([{ level: 2, rows: ofCounts }], ROLLUP);
    expect(await read(stored, byInstance)).toMatchObject({
      totals: totalsOf("a", "b"),
      datasets: ["blocks"],
    });
  });

  it("keep the latest of too many instances apart, and the total exact", async () => {
    const many = Array.from({ length: 1002 }, (_, id) => ({
      labels: { [TYPE]: CPU, service_name: "shop", pod: `pod-${id}` },
      timeMs: FIRST_MS + id,
      id,
      samples: [["main", 1n] as const],
    }));
    const { totals } = await read(await storeBlocks([{ level: 0, rows: many }], []), byInstance);
    expect(Object.keys(totals)).toHaveLength(1001);
    expect(totals).toMatchObject({ "process_cpu,pod-1001": 1, process_cpu: 2 });
  });
});
