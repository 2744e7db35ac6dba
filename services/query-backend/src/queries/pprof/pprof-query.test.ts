import type { PprofQuery, Report } from "@hearth/proto/hearth/query/v1";
import { encodedTree, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import { runQueries, segment } from "../../../test/support/query-blocks.ts";
import { contentOf } from "../../../test/support/read-reports.ts";
import { memoryLimitsOf } from "../../leaf/stacks/memory-limits.ts";
import { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import { type QueryFields, queryOf } from "../../../test/support/leaf-requests.ts";

const STACKS = ["a;b;c;d", "a;b;e", "a;f", "a;0x1;0x2;f"];
const blocks = [1, 2, 3].map((id) => {
  const samples = STACKS.map((stack): RowSketch["samples"][number] => [stack, 1n]);
  return segment([{ labels: { service_name: "shop" }, timeMs: id, id, samples }], id);
});

describe.each([
  { name: "small", smallStacks: 100 },
  { name: "large", smallStacks: 0 },
])("the pprof query over $name datasets", ({ smallStacks }) => {
  async function run(query: QueryFields<"pprof">) {
    const tables = new SharedTables({ ...memoryLimitsOf(), smallStacks });
    return runQueries(blocks, { queries: [queryOf("pprof", query)] }, { tables });
  }
  const stacksOf = (report: Report): object =>
    Object.fromEntries((contentOf(report) as { stacks: Map<string, bigint> }).stacks);

  it.each<{ shortening: PprofQuery["shortening"]; want: object }>([
    {
      shortening: { case: "lastLocations", value: 1 },
      want: { d: 3n, e: 3n, f: 6n },
    },
    {
      shortening: { case: "withinTree", value: encodedTree("a;f 1") },
      want: { "a;b;0x0": 6n, "a;f": 3n, "a;0x1;0x2;f": 3n },
    },
    { shortening: { case: "binaries", value: true }, want: { a: 9n, "a;0x1;a": 3n } },
  ])("shortens stacks: $shortening.case", async ({ shortening, want }) => {
    expect(stacksOf((await run({ shortening })).reports[0]!)).toEqual(want);
  });

  it("aborts if there are too many stacks, and then reads no more large datasets", async () => {
    const { reports, usage } = await run({ maxStacks: 5 });
    expect(reports.map(({ report }) => report.value)).toMatchObject([
      { exceededStacks: 5, columns: { length: 0 } },
    ]);
    expect(usage.profileCount).toBe(smallStacks ? 3n : 1n);
  });
});
