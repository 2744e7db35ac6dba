import { create } from "@bufbuild/protobuf";
import { addLineSums, type LineSums, LineTreeBuilder, sumLines } from "@hearth/analysis";
import { LabelSetTable } from "@hearth/labels/sets";
import { type LinesQuery, MatchedSumSchema } from "@hearth/proto/hearth/query/v1";
import { pickSymbols } from "@hearth/symbols";
import { prorateSamples } from "../../leaf/select/prorate.ts";
import { GroupSums, type StackPage, stackPageOf } from "../../leaf/sum/group-sums.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import type { LeafTables } from "../../leaf/stacks/shared-tables.ts";

/** Sums the samples by the lines of a function. See `LinesQuery` in `query.proto`. */
export function linesAccumulator(query: LinesQuery, { tables, symbols }: LeafTables): Accumulator {
  const filter = new SampleFilter(query.selector, tables);
  const groups = new LabelSetTable();
  const results = new Map<number, LineSums>();
  const parts = new Map<StackPage["table"], GroupSums>();
  const reduce = (table: StackPage["table"], sums: GroupSums): void => {
    parts.delete(table);
    const picked = pickSymbols(table.view(), sums.compact());
    const builder = new LineTreeBuilder();
    const nodeOf = builder.merge(picked.symbols);
    const aggregates = Array.from(sums.groups, ([group, { stacktraces, values, count }]) => ({
      group,
      labels: Object.fromEntries(groups.labelsOf(group).map(({ name, value }) => [name, value])),
      nodes: stacktraces.subarray(0, count).map((stack) => nodeOf[picked.remap[stack]!]!),
      values,
    }));
    for (const [i, lines] of sumLines(builder.build(), aggregates, query.functionName).entries()) {
      const before = results.get(aggregates[i]!.group);
      results.set(aggregates[i]!.group, before ? addLineSums([before, lines]) : lines);
    }
  };
  return {
    needs: { ...filter.needs, rows: true, symbols: true },
    add(selection) {
      const page = stackPageOf(prorateSamples(selection), filter);
      if (!page) return 0;
      const sums = parts.get(page.table) ?? parts.set(page.table, new GroupSums()).get(page.table)!;
      const groupOf = groups.numberer(selection.index, query.groupBy);
      let sampleCount = 0;
      for (const row of filter.rows(selection))
        sampleCount += sums.addRow(groupOf(page.rows.series[row]!), page, row);
      return sampleCount;
    },
    endDataset() {
      for (const [table, sums] of parts)
        if (table !== symbols || sums.count > tables.limits.maxBufferedNodes) reduce(table, sums);
    },
    matched: () =>
      [...results.values()].map(({ functionTotal }) => create(MatchedSumSchema, { total: functionTotal })),
    report(limit) {
      for (const [table, sums] of parts) reduce(table, sums);
      const report = [...results.values()];
      limit.checkValue(report, "binary");
      return { case: "lines", value: new TextEncoder().encode(JSON.stringify(report)) };
    },
  };
}
