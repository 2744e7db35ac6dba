import { compileDeletion } from "@hearth/block/deletions";
import { decodeProfileColumns, profilesInRow } from "@hearth/profile";
import type { AggregatesReport } from "@hearth/proto/hearth/query/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { type RowSketch, sketchRows } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import {
  mergedOnce,
  mergedTo,
  runQueries,
  segment,
  type StoredBlock,
} from "../../../test/support/query-blocks.ts";
import type { LeafRequest } from "../../leaf/leaf-request.ts";
import { type QueryFields, queryOf } from "../../../test/support/leaf-requests.ts";
import { valueOf } from "../../../test/support/read-reports.ts";

const START = 19_676 * 1440 * MINUTE_MS;
const ONE_AGGREGATE = { maxOptionalValues: 10, maxAggregates: 100, maxSums: 100 };

/** Four profiles, one per minute, from two pods. A sample label splits each into two rows. */
const ROWS = [0, 1, 2, 3].flatMap((id) =>
  ["x", "y"].map((route): RowSketch => ({
    id,
    timeMs: START + id * MINUTE_MS,
    labels: { __profile_type__: "cpu", pod: `p${id % 2}`, route, service_name: "shop" },
    samples: [
      ["main", 1n],
      ["main;work", 10n, 7],
    ],
  })),
);

async function reportOf(
  blocks: readonly StoredBlock[],
  query: QueryFields<"aggregates">,
  request: Partial<LeafRequest> = {},
): Promise<AggregatesReport> {
  const { reports } = await runQueries(blocks, {
    queries: [queryOf("aggregates", { ...ONE_AGGREGATE, ...query })],
    ...request,
  });
  return valueOf(reports[0]!, "aggregates");
}

/** Describes each aggregate as `profiles × total`. */
function described({ columns }: AggregatesReport): string[] {
  const decoded = decodeProfileColumns(columns);
  return sketchRows(decoded).map(
    ({ samples }, row) =>
      `${profilesInRow(decoded.rows, row)} × ${samples.reduce((sum, [, value]) => sum + value, 0n)}`,
  );
}

describe("the aggregates query", () => {
  const compacted = () => mergedTo(2, [segment(ROWS, 0)]);

  it.each([
    { name: "one aggregate", query: {}, aggregates: ["4 × 88"] },
    { name: "a bucket around the dataset", query: { stepMs: BigInt(5 * MINUTE_MS) }, aggregates: ["4 × 88"] },
    {
      name: "a function filter",
      query: { selector: { withoutFunctions: ["work"] } },
      aggregates: ["4 × 8"],
    },
    { name: "a sample label", query: { optionalGroupBy: ["route"] }, aggregates: ["4 × 44", "4 × 44"] },
    { name: "instances", query: { byInstanceGroup: true }, aggregates: ["2 × 44", "2 × 44"] },
    { name: "time buckets", query: { stepMs: BigInt(2 * MINUTE_MS) }, aggregates: ["2 × 44", "2 × 44"] },
    {
      name: "a span",
      query: { selector: { spanIds: [Uint8Array.of(7, 0, 0, 0, 0, 0, 0, 0)] } },
      aggregates: ["4 × 80"],
    },
  ])("sums a dataset for $name", async ({ query, aggregates }) => {
    expect(described(await reportOf(await compacted(), query))).toEqual(aggregates);
  });

  it("counts a profile once that is both in a block and in a segment", async () => {
    const blocks = [...(await compacted()), segment(ROWS.slice(0, 2), 1)];
    expect(described(await reportOf(blocks, {}))).toEqual(["4 × 88"]);
  });

  it("leaves out deleted profiles", async () => {
    const matchers = [{ name: "pod", operator: "=" as const, value: "p0" }];
    const deletion = compileDeletion({
      number: 1,
      tenant: "acme",
      matchers,
      startMs: START,
      endMs: START + 1,
    });
    const report = await reportOf(await compacted(), {}, { deletions: new Map([[0, [deletion]]]) });
    expect(described(report)).toEqual(["3 × 66"]);
  });

  it("counts the profiles that downsampling has summed", async () => {
    const blocks = await mergedOnce(await mergedTo(3, [segment(ROWS, 0)]), 5);
    expect(described(await reportOf(blocks, { byInstanceGroup: true }))).toEqual(["2 × 44", "2 × 44"]);
  });

  it("keeps sums that need more than 52 bits", async () => {
    const rows = ROWS.map((row): RowSketch => ({ ...row, samples: [["main", 2n ** 55n]] }));
    expect(described(await reportOf([segment(rows, 0)], {}))).toEqual([`4 × ${2n ** 58n}`]);
  });

  it.each([
    { name: "aggregates", query: { maxAggregates: 1 } },
    { name: "sums", query: { maxSums: 7 } },
  ])("aborts if there are too many $name", async ({ query }) => {
    const report = await reportOf([segment(ROWS, 0)], { stepMs: BigInt(MINUTE_MS), ...query });
    expect(report.columns).toHaveLength(0);
    expect(report.aggregateCount).toBe(query.maxAggregates ? 2 : 4);
  });

  it("stops collecting the values of crowded labels, and names all of these labels", async () => {
    const rows = Array.from({ length: 50 }, (_, id) => ({
      ...ROWS[0]!,
      labels: { a: `${id}`, b: `${id >> 2}`, service_name: "shop" },
    }));
    const report = await reportOf([segment(rows, 0)], { optionalGroupBy: ["a", "b"] });
    expect(report).toMatchObject({ columns: { length: 0 }, aggregateCount: 10 });
    expect(report.optionalValues.map(({ name }) => name).join("")).toBe("a".repeat(11) + "b".repeat(11));
  });
});
