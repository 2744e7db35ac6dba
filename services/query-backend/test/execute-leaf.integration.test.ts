import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { CanceledError } from "@hearth/errors";
import { type BlockMeta, BlockWriter, MemoryPartSink, SEGMENT } from "@hearth/block";
import { decodeProfileColumns, ProfileMerger } from "@hearth/profile";
import {
  LabelNamesReportSchema,
  LabelValuesReportSchema,
  type Report,
  SeriesReportSchema,
  TimeSeriesReportSchema,
} from "@hearth/proto/hearth/query/v1";
import { ResponseLimit, systemClock, TimeSlicer } from "@hearth/runtime";
import type { LabelMatcher } from "@hearth/labels";
import { buildProfileColumns, type RowSketch, sketchRows } from "@hearth/testing";
import fc from "fast-check";
import { contentOf, selfByPath, valueOf } from "./support/read-reports.ts";
import { executeLeaf, type LeafDeps } from "../src/execute-leaf.ts";
import type { LeafQuery, LeafRequest } from "../src/leaf/leaf-request.ts";
import { KnownFaults } from "../src/leaf/fetch/known-faults.ts";
import { SectionCache } from "../src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../src/leaf/stacks/shared-tables.ts";
import { queryOf, requestOf } from "./support/leaf-requests.ts";

const never = new AbortController().signal;
const START = 1_700_000_000_000;

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc.record({ pod: fc.constantFrom("a", "b"), service_name: fc.constant("shop") }),
  timeMs: fc.integer({ min: START, max: START + 9 }),
  timeRestNanos: fc.constantFrom(0, 1),
  id: fc.nat(3),
  samples: fc.uniqueArray(
    fc.tuple(
      fc.constantFrom("main", "main;work", "main;work+inlined", "idle"),
      fc.bigInt({ min: 1n, max: 1000n }),
      fc.nat(2),
    ),
    { selector: ([stack]) => stack, minLength: 1 },
  ),
});
/**
 * Generates blocks for a single service, each as a list of pushed rows. The same row may appear
 * more than once, both within a block and across blocks.
 */
const anyBlocks = fc.array(fc.array(anyRow, { minLength: 1, maxLength: 5 }), { maxLength: 4 });

function store(blocks: readonly (readonly RowSketch[])[]): { metas: BlockMeta[]; deps: LeafDeps } {
  const finished = blocks.map((rows, i) => {
    const merger = new ProfileMerger();
    merger.add(buildProfileColumns(rows));
    const sink = new MemoryPartSink();
    const writer = new BlockWriter({ tenant: "", shard: 1, kind: SEGMENT, createdBy: "test" }, sink);
    writer.addDataset("acme", "shop", merger.build());
    const meta = writer.finish(`block-${i}`);
    return { meta, bytes: sink.build() };
  });
  const objects = new Map(finished.map(({ meta, bytes }) => [meta.id, bytes]));
  const deps: LeafDeps = {
    cache: new SectionCache(1 << 20),
    faults: new KnownFaults(systemClock),
    tables: new SharedTables(),
    slicer: new TimeSlicer(systemClock),
    openBlock: ({ id }) => ({
      read: (offset, length) => Promise.resolve(objects.get(id)!.slice(offset, offset + length)),
    }),
  };
  return { metas: finished.map(({ meta }) => meta), deps };
}

async function runQueries(
  blocks: readonly (readonly RowSketch[])[],
  query: LeafQuery,
  request: Partial<LeafRequest> = {},
): Promise<Report> {
  const { metas, deps } = store(blocks);
  const whole = requestOf({ startMs: START, endMs: START + 9, queries: [query], blocks: metas, ...request });
  const { reports } = await executeLeaf(whole, deps, never);
  return reports[0]!;
}

const timeNanos = (row: RowSketch): bigint =>
  BigInt(row.timeMs) * 1_000_000n + BigInt(row.timeRestNanos ?? 0);

/**
 * Returns the rows that a query should count: the rows in the time range, deduplicated by series,
 * timestamp and ID.
 */
function countedRows(blocks: readonly (readonly RowSketch[])[], endMs = START + 9): RowSketch[] {
  const identity = (row: RowSketch): string =>
    `${row.labels["pod"]}/${row.timeMs}/${row.timeRestNanos}/${row.id}`;
  const distinct = new Map<string, RowSketch>();
  for (const row of blocks.flat()) if (!distinct.has(identity(row))) distinct.set(identity(row), row);
  return [...distinct.values()].filter((row) => timeNanos(row) <= BigInt(endMs) * 1_000_000n);
}

function sumByStack(
  rows: readonly RowSketch[],
  accepts: (sample: RowSketch["samples"][number]) => boolean,
): Map<string, bigint> {
  const sums = new Map<string, bigint>();
  for (const sample of rows.flatMap((row) => row.samples).filter(accepts)) {
    const stack = sample[0].replaceAll("+", ";");
    sums.set(stack, (sums.get(stack) ?? 0n) + sample[1]);
  }
  return sums;
}

const podIs = (pod: string): LabelMatcher => ({ name: "pod", matches: (value) => value === pod });

describe("executeLeaf", () => {
  it("sums a tree over blocks and counts duplicate profiles once", async () => {
    await fc.assert(
      fc.asyncProperty(anyBlocks, async (blocks) => {
        const report = await runQueries(sameRowsSameSamples(blocks), queryOf("tree"));
        expect(selfByPath(report)).toEqual(sumByStack(countedRows(sameRowsSameSamples(blocks)), () => true));
      }),
      { numRuns: 60 },
    );
  });

  it("counts rows up to the exact end of the range", async () => {
    await fc.assert(
      fc.asyncProperty(anyBlocks, fc.nat(9), async (blocks, length) => {
        const endMs = START + length;
        const report = await runQueries(sameRowsSameSamples(blocks), queryOf("tree"), { endMs });
        expect(selfByPath(report)).toEqual(
          sumByStack(countedRows(sameRowsSameSamples(blocks), endMs), () => true),
        );
      }),
      { numRuns: 60 },
    );
  });

  it("counts each row once if the time range is split between two leaves", async () => {
    await fc.assert(
      fc.asyncProperty(anyBlocks, fc.integer({ min: 1, max: 9 }), async (blocks, length) => {
        const cutMs = START + length;
        const rows = sameRowsSameSamples(blocks);
        const parts = [{ endMs: cutMs - 1 + 0.5 }, { startMs: cutMs }];
        const sums = new Map<string, bigint>();
        for (const part of parts) {
          for (const [path, sum] of selfByPath(await runQueries(rows, queryOf("tree"), part)))
            sums.set(path, (sums.get(path) ?? 0n) + sum);
        }
        expect(sums).toEqual(sumByStack(countedRows(rows), () => true));
      }),
      { numRuns: 60 },
    );
  });

  const pod = (row: RowSketch): string => row.labels["pod"]!;
  const blocks: RowSketch[][] = [
    [
      {
        labels: { pod: "a", service_name: "shop" },
        timeMs: START,
        id: 1,
        samples: [
          ["main;work", 5n, 7],
          ["main", 2n],
        ],
      },
      { labels: { pod: "b", service_name: "shop" }, timeMs: START + 3, id: 2, samples: [["main;work", 3n]] },
    ],
    [
      {
        labels: { pod: "a", service_name: "shop" },
        timeMs: START + 5,
        id: 3,
        samples: [
          ["main;work;deep", 11n, 9],
          ["idle", 1n],
        ],
      },
    ],
  ];

  it.each([
    {
      name: "matchers select series",
      request: { matchers: [podIs("b")] },
      selector: {},
      want: { "main;work": 3n },
    },
    {
      name: "a span id selects samples",
      request: {},
      selector: { spanIds: [Uint8Array.of(9, 0, 0, 0, 0, 0, 0, 0)] },
      want: { "main;work;deep": 11n },
    },
    {
      name: "the zero span id matches nothing",
      request: {},
      selector: { spanIds: [new Uint8Array(8)] },
      want: {},
    },
    {
      name: "an unknown trace id matches nothing",
      request: {},
      selector: { traceIds: [new Uint8Array(16).fill(1)] },
      want: {},
    },
    {
      name: "a profile id selects its rows",
      request: {},
      selector: { profileIds: [Uint8Array.from([...Array<number>(15).fill(0), 2])] },
      want: { "main;work": 3n },
    },
    {
      name: "a call site selects itself and everything it calls",
      request: {},
      selector: { callSite: ["main", "work"] },
      want: { "main;work": 8n, "main;work;deep": 11n },
    },
    {
      name: "a call site starts at the root",
      request: {},
      selector: { callSite: ["work"] },
      want: {},
    },
  ])("tree: $name", async ({ request, selector, want }) => {
    expect(selfByPath(await runQueries(blocks, queryOf("tree", { selector }), request))).toEqual(
      new Map(Object.entries(want)),
    );
  });

  it("pprof: sums samples by stack trace and includes their symbols", async () => {
    const report = await runQueries(blocks, queryOf("pprof"));
    const [row] = sketchRows(decodeProfileColumns(valueOf(report, "pprof").columns));
    expect(new Map(row!.samples.map(([stack, value]) => [stack, value]))).toEqual(
      sumByStack(blocks.flat(), () => true),
    );
  });

  it("time series: a bucket includes its end, and series are grouped by label values", async () => {
    const query = queryOf("timeSeries", { originMs: BigInt(START), stepMs: 3n, groupBy: ["pod"] });
    expect(contentOf(await runQueries(blocks, query))).toEqual(
      create(TimeSeriesReportSchema, {
        series: [
          {
            labels: [{ name: "pod", value: "a" }],
            bucket: [0n, 2n],
            sum: [7, 12],
            count: [1n, 1n],
            exemplars: [],
          },
          { labels: [{ name: "pod", value: "b" }], bucket: [1n], sum: [3], count: [1n], exemplars: [] },
        ],
      }),
    );
  });

  it("time series: reports the series with the largest sums if there are too many", async () => {
    const pods = { originMs: BigInt(START), stepMs: 3n, groupBy: ["pod"] };
    const report = await runQueries(blocks, queryOf("timeSeries", { ...pods, maxSeries: 1 }));
    expect(contentOf(report)).toMatchObject({
      series: [{ labels: [{ name: "pod", value: "a" }], sum: [7, 12] }],
    });
  });

  it("time series: breaks ties at the limit by labels, as the frontend does", async () => {
    const rows = ["c", "a", "b"].map((pod, id): RowSketch[] => [
      { labels: { service_name: "shop", pod }, timeMs: START, id, samples: [["main", 1n]] },
    ]);
    const pods = { originMs: BigInt(START), stepMs: 3n, groupBy: ["pod"] };
    const report = await runQueries(rows, queryOf("timeSeries", { ...pods, maxSeries: 2 }));
    expect(contentOf(report)).toMatchObject({
      series: [{ labels: [{ value: "a" }] }, { labels: [{ value: "b" }] }],
    });
  });

  it("time series: rejects exemplars that repeat long labels too often", async () => {
    const labels = { service_name: "shop", long: "x".repeat(60_000) };
    const rows = Array.from({ length: 600 }, (_, id): RowSketch => ({
      labels,
      timeMs: START + id,
      id,
      samples: [["main", 1n]],
    }));
    const request = { endMs: START + 600, responseLimit: new ResponseLimit(32 * 2 ** 20) };
    const encode = (stepMs: bigint) =>
      runQueries(
        [rows],
        queryOf("timeSeries", { originMs: BigInt(START), stepMs, exemplars: true }),
        request,
      );
    await expect(encode(1n)).rejects.toThrow("-query-frontend.max-response-size");
    await expect(encode(10n)).resolves.toMatchObject({ report: { case: "timeSeries" } });
  });

  it("time series: an exemplar is the profile with the highest value, without the grouping labels", async () => {
    const query = queryOf("timeSeries", { originMs: BigInt(START + 9), stepMs: 9n, exemplars: true });
    const report = valueOf(await runQueries(blocks, query), "timeSeries");
    expect(report.series[0]!.exemplars).toMatchObject([
      {
        bucket: 0n,
        timeMs: BigInt(START + 5),
        value: 12,
        labels: [
          { name: "pod", value: "a" },
          { name: "service_name", value: "shop" },
        ],
      },
    ]);
  });

  it.each([
    {
      query: queryOf("labelNames"),
      want: create(LabelNamesReportSchema, { names: ["pod", "service_name"], byBlock: [2, 0, 1, 2, 0, 1] }),
    },
    {
      query: queryOf("labelValues", { name: "pod" }),
      want: create(LabelValuesReportSchema, { values: ["a", "b"], byBlock: [2, 0, 1, 1, 0] }),
    },
    {
      query: queryOf("labelValues", { name: "none" }),
      want: create(LabelValuesReportSchema, { values: [], byBlock: [0, 0] }),
    },
    {
      query: queryOf("series", { labelNames: ["pod"] }),
      want: create(SeriesReportSchema, {
        labelSets: [...new Set(blocks.flat().map(pod))].map((value) => ({
          labels: [{ name: "pod", value }],
        })),
      }),
    },
  ])("labels: $query.case $query.value", async ({ query, want }) => {
    expect(contentOf(await runQueries(blocks, query))).toEqual(want);
  });

  it("reports for each block what a query of that block alone reports", async () => {
    const anyLabels = fc.constantFrom<LeafQuery[]>(
      queryOf("labelNames"),
      queryOf("labelValues", { name: "pod" }),
    );
    const anyMatchers = fc.constantFrom<LabelMatcher[][]>(
      [],
      [{ name: "pod", matches: (value) => value === "b" }],
    );
    await fc.assert(
      fc.asyncProperty(anyBlocks, anyLabels, anyMatchers, async (blocks, query, matchers) => {
        const alone = await Promise.all(blocks.map((block) => runQueries([block], query, { matchers })));
        const together = await runQueries(blocks, query, { matchers });
        expect(stringsByBlock(together)).toEqual(alone.flatMap(stringsByBlock));
      }),
    );
  });

  it("runs several queries over the same rows, with the same results as each alone", async () => {
    const { metas, deps } = store(blocks);
    const queries: LeafQuery[] = [
      queryOf("tree", { selector: { callSite: ["main", "work"] } }),
      queryOf("tree"),
      queryOf("pprof"),
      queryOf("labelNames"),
    ];
    const request = requestOf({ startMs: START, endMs: START + 9, queries, blocks: metas });
    const together = await executeLeaf(request, deps, never);
    const alone = await Promise.all(queries.map((query) => runQueries(blocks, query)));
    expect(together.reports).toEqual(alone);
  });

  it("rejects a dataset of a tenant that the request does not name", async () => {
    await expect(runQueries(blocks, queryOf("labelNames"), { tenants: ["other"] })).rejects.toThrow(
      /tenant that is not part of the request/,
    );
  });

  it.each([
    { when: "before it starts", cancel: (abort: () => void) => abort() },
    { when: "during a computation without waiting", cancel: setImmediate },
  ])("stops if it is canceled $when", async ({ cancel }) => {
    const { metas, deps } = store(blocks);
    const stop = new AbortController();
    let nowMs = 0;
    const slicer = new TimeSlicer({ monotonicMs: () => (nowMs += 20) });
    cancel(() => stop.abort(new CanceledError("enough")));
    const request = requestOf({
      startMs: START,
      endMs: START + 9,
      queries: [queryOf("labelNames")],
      blocks: metas,
    });
    await expect(executeLeaf(request, { ...deps, slicer }, stop.signal)).rejects.toThrow("enough");
  });
});

/** Decodes a report into one sorted list of label names or label values per block. */
function stringsByBlock(report: Report): string[][] {
  const value = valueOf(report, report.report.case === "labelNames" ? "labelNames" : "labelValues");
  const [strings, byBlock] = ["names" in value ? value.names : value.values, value.byBlock];
  const blocks: string[][] = [];
  for (let at = 0; at < byBlock.length; at += 1 + byBlock[at]!) {
    const indexes = byBlock.slice(at + 1, at + 1 + byBlock[at]!);
    blocks.push(indexes.map((index) => strings[index]!).sort());
  }
  return blocks;
}

/**
 * Finds rows that have the same series, timestamp and ID, and turns them into exact copies of each
 * other, as if a client had retried a push.
 */
function sameRowsSameSamples(blocks: readonly (readonly RowSketch[])[]): RowSketch[][] {
  const first = new Map<string, RowSketch>();
  return blocks.map((rows) =>
    rows.map((row) => {
      const key = `${row.labels["pod"]}/${row.timeMs}/${row.timeRestNanos}/${row.id}`;
      const known = first.get(key) ?? row;
      first.set(key, known);
      return known;
    }),
  );
}
