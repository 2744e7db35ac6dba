import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { parseSelector } from "@hearth/labels";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import type { RowSketch } from "@hearth/testing";
import { mergedTo, runQueries, segment } from "../../support/query-blocks.ts";
import { contentOf } from "../../support/read-reports.ts";
import { queryOf } from "../../support/leaf-requests.ts";

const OLD = "wall:cpu:nanoseconds:wall:nanoseconds";
const NEW = "process_cpu:cpu:nanoseconds:wall:nanoseconds";

function row(stack: string, type: string, more = {}): RowSketch {
  const labels = { __profile_type__: type, __name__: type.split(":")[0]!, ...more, service_name: "shop" };
  return { labels, timeMs: 1000, id: 1, samples: [[stack, 1n]] };
}

const renamed = row("renamed", NEW, { __name_replaced__: "wall" });
const wall = row("wall", "wall:wall:nanoseconds:wall:nanoseconds");
const stored = segment([renamed, row("kept", OLD), row("native", NEW), wall], 1);

describe("CPU time that was renamed from wall to process_cpu", () => {
  it.each([
    [`{__profile_type__="${OLD}"}`, ["kept", "renamed"]],
    [`{__profile_type__="${OLD}",__name__="wall"}`, ["kept", "renamed"]],
    [`{__profile_type__="${NEW}"}`, ["native", "renamed"]],
    [`{__profile_type__="${NEW}",__name__="wall"}`, []],
    ['{__profile_type__=~"wall:cpu:.*"}', ["kept", "renamed"]],
    ['{__profile_type__=~".*:cpu:.*"}', ["kept", "native", "renamed"]],
    ['{__name__="wall"}', ["kept", "renamed", "wall"]],
    ['{__name__!="process_cpu"}', ["kept", "wall"]],
  ])("%s selects %j, each once", async (selector, stacks) => {
    for (const blocks of [[stored], await mergedTo(3, [stored])]) {
      const { reports } = await runQueries(blocks, { matchers: parseSelector(selector) });
      expect(contentOf(reports[0]!)).toEqual(new Map(stacks.map((stack) => [stack, 1n])));
    }
  });

  it("has the name that the query asks for", async () => {
    const grid = { startMs: 0, stepMs: 2000, stepCount: 1 };
    const groupBy = ["__profile_type__"];
    const blocks = [segment([renamed], 1)];
    const series = await runQueries(blocks, {
      matchers: parseSelector('{__name__="wall"}'),
      queries: [queryOf("series", { labelNames: groupBy })],
    });
    expect(series.reports.map(contentOf)).toEqual([
      create(SeriesReportSchema, { labelSets: [{ labels: [{ name: groupBy[0]!, value: OLD }] }] }),
    ]);
    const totals = await runQueries(blocks, {
      queries: [queryOf("usage", { ...grid, groupBy, talliedType: OLD })],
    });
    expect(totals.reports.map(contentOf)).toMatchObject([
      { groups: [{ labels: { __profile_type__: OLD } }], tallies: [{ value: "shop", total: 1 }] },
    ]);
  });
});
