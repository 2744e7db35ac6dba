import { create } from "@bufbuild/protobuf";
import { DownsamplingSchema } from "@hearth/proto/hearth/query/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { SectionCache } from "../../../src/leaf/fetch/section-cache.ts";
import type { LeafRequest } from "../../../src/leaf/leaf-request.ts";
import { SharedTables } from "../../../src/leaf/stacks/shared-tables.ts";
import { labelIs } from "../../support/histories.ts";
import { queryOf } from "../../support/leaf-requests.ts";
import {
  pagedBlock,
  PPROF,
  runQueries,
  type StoredBlock,
  unmergedSegment,
} from "../../support/query-blocks.ts";

const START = 28_000_000 * MINUTE_MS;
const [BLOCKS, SERVICES, PROFILES, STACKS] = [30, 10, 8, 40];

/** Each block has the profiles of one minute. */
function rowsOf(block: number): RowSketch[] {
  return Array.from({ length: SERVICES * PROFILES }, (_, id) => ({
    labels: { service_name: `service-${id % SERVICES}`, __profile_type__: "cpu", pod: "a" },
    timeMs: START + block * MINUTE_MS + id,
    id,
    samples: Array.from({ length: STACKS }, (__, stack) => [`main;work${stack}`, 10n] as const),
  }));
}

function blocksOf(build: (rows: RowSketch[], number: number) => StoredBlock): StoredBlock[] {
  return Array.from({ length: BLOCKS }, (_, number) => build(rowsOf(number), number));
}

const blocks = blocksOf(pagedBlock);
const CHART = queryOf("timeSeries", { stepMs: 60_000n });
const ESTIMATE = create(DownsamplingSchema, { maxSamplingInterval: 1e6 });
const SUMS = create(DownsamplingSchema, { minutes: true });

describe("the round trips of a leaf with hundreds of datasets", () => {
  it.each<{ name: string; request: Partial<LeafRequest>; roundTrips: number }>([
    { name: "labels", request: { queries: [queryOf("labelNames")] }, roundTrips: 1 },
    { name: "a chart", request: { queries: [CHART] }, roundTrips: 1 },
    { name: "a chart from sums", request: { queries: [CHART], downsampling: SUMS }, roundTrips: 1 },
    { name: "a flame graph", request: {}, roundTrips: 1 },
    { name: "a profile", request: { queries: [PPROF] }, roundTrips: 1 },
    { name: "a flame graph of one pod", request: { matchers: [labelIs("pod", "a")] }, roundTrips: 2 },
    { name: "an estimate", request: { downsampling: ESTIMATE }, roundTrips: 2 },
  ])("are $roundTrips for $name", async ({ request, roundTrips }) => {
    const result = await runQueries(blocks, request, { cache: new SectionCache(1 << 26) });
    expect(result.roundTrips).toBeLessThanOrEqual(roundTrips);
    expect(result.requestCount).toBeLessThanOrEqual(roundTrips * BLOCKS);
  });

  it("are 1 for a flame graph of segments", async () => {
    expect(await runQueries(blocksOf(unmergedSegment), {})).toMatchObject({
      roundTrips: 1,
      requestCount: BLOCKS,
    });
  });

  it.each<{ name: string; before: Partial<LeafRequest>; request: Partial<LeafRequest>; roundTrips: number }>([
    { name: "a flame graph after a chart", before: { queries: [CHART] }, request: {}, roundTrips: 1 },
    {
      name: "an estimate after its dry run",
      before: { queries: [queryOf("dryRun")], downsampling: ESTIMATE },
      request: { downsampling: ESTIMATE },
      roundTrips: 1,
    },
    { name: "a repeated flame graph", before: {}, request: {}, roundTrips: 0 },
    {
      name: "a repeated estimate",
      before: { downsampling: ESTIMATE },
      request: { downsampling: ESTIMATE },
      roundTrips: 0,
    },
  ])("are $roundTrips for $name", async ({ before, request, roundTrips }) => {
    const caches = { cache: new SectionCache(1 << 26), tables: new SharedTables() };
    await runQueries(blocks, before, caches);
    expect((await runQueries(blocks, request, caches)).roundTrips).toBe(roundTrips);
  });
});
