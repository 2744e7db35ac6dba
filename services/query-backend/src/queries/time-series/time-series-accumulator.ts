import { create } from "@bufbuild/protobuf";
import { SampleSelectorSchema, type TimeSeriesQuery, type Proration } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import { RowReducer } from "./row-sums.ts";
import { TimeSeriesSum } from "./time-series-query.ts";
import { encodeTimeSeries } from "./encode-time-series.ts";

export function timeSeriesAccumulator(
  query: TimeSeriesQuery,
  tables: SharedTables,
  proration?: Proration,
): Accumulator {
  const sum = new TimeSeriesSum(query, proration);
  const { callSite, frameFilter } = query;
  const selector = query.selector ?? create(SampleSelectorSchema, { callSite, frameFilter });
  const filter = new SampleFilter(selector, tables);
  const hasFunctions = query.functions.length > 0;
  const readsSpans = query.exemplars && query.spanExemplars;
  const reducer = new RowReducer(sum, query, filter, tables);
  return {
    needs: {
      rows: true,
      onlyTotals: !filter.dropsSamples && !readsSpans && !hasFunctions,
      samples: filter.dropsSamples || readsSpans,
      calls: filter.needs.calls || hasFunctions,
      onlyMatchesStacks: hasFunctions,
    },
    ...((filter.dropsSamples || hasFunctions) && !readsSpans && { reducer }),
    add(selection) {
      const { index, rows, samples, resolutionMs, intervals, selected } = selection;
      if (!rows || selected.length === 0) return 0;
      const dataset = { index, rows, samples, resolutionMs, intervals, includes: filter.samples(selection) };
      sum.add(
        dataset,
        filter.rows(selection),
        hasFunctions ? reducer.sumsOf(selection).byFunction : undefined,
      );
      return 0;
    },
    matched: () => reducer.matched.report(),
    report: (limit) => ({ case: "timeSeries", value: encodeTimeSeries(sum.report(), limit) }),
  };
}
