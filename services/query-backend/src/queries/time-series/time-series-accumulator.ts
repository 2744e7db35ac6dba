import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import type { TimeSeriesQuery, Weighting } from "../../leaf/leaf-request.ts";
import { ALL_SAMPLES, SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import { RowReducer } from "./row-sums.ts";
import { TimeSeriesSum } from "./time-series-query.ts";

export function timeSeriesAccumulator(
  query: TimeSeriesQuery,
  tables: SharedTables,
  weighting?: Weighting,
): Accumulator {
  const sum = new TimeSeriesSum(query, weighting);
  const { callSite, frameFilter } = query;
  const filter = new SampleFilter(query.selector ?? { ...ALL_SAMPLES, callSite, frameFilter }, tables);
  const hasFunctions = Boolean(query.functions?.length);
  const readsSpans = query.exemplars === "span";
  const reducer = new RowReducer(sum, query, filter, tables);
  return {
    needs: {
      rows: true,
      onlyTotals: !filter.dropsSamples && !readsSpans && !hasFunctions,
      samples: filter.dropsSamples || readsSpans,
      calls: filter.needs.calls || hasFunctions,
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
    shown: () => reducer.shown.report(),
    report: () => ({ type: "timeSeries", series: sum.report() }),
  };
}
