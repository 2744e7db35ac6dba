import type { Summarizer } from "../../leaf/dataset-results.ts";
import type { FunctionMarks } from "../../leaf/function-marks.ts";
import { type ObservedDataset, rowValue, valueAt } from "./observations.ts";
import type { SampleFilter } from "../../leaf/sample-filter.ts";
import type { TimeSeriesSum } from "./time-series-query.ts";

/** What a time series query takes from the samples of each row. */
type RowSums = {
  readonly totals: Float64Array;
  /** For each row in turn, the sum of each of the query's functions. */
  readonly byFunction: Float64Array;
};

interface RowQuery {
  readonly filter: SampleFilter;
  readonly functions: readonly string[];
  /** Marks the stack traces that contain `functions`, if there are any. */
  readonly marks: FunctionMarks | undefined;
}

/**
 * Adds filtered samples to time series. The summary has sums by row rather than by point, so it
 * stays valid when the next refresh has other time buckets.
 */
export function rowSummarizer(
  target: TimeSeriesSum,
  { filter, functions, marks }: RowQuery,
): Summarizer<RowSums> {
  return {
    identity: ["rows", filter.selector, functions],
    summarize(selection) {
      const { index, rows, samples, stacktraces } = selection;
      const dataset = { index, rows: rows!, samples, includes: filter.samples(selection) };
      const selected = filter.rows(selection);
      const totals = Float64Array.from(selected, (row) => rowValue(dataset, row));
      const byFunction = new Float64Array(selected.length * functions.length);
      const marked = stacktraces && marks?.of(stacktraces);
      if (marked) {
        for (const [i, row] of selected.entries())
          addFunctions(byFunction.subarray(i * functions.length), dataset, row, marked);
      }
      return { totals, byFunction };
    },
    add(selection, { totals, byFunction }) {
      const selected = filter.rows(selection);
      const low = new Float64Array(selection.rows!.count);
      for (let i = 0; i < selected.length; i++) low[selected[i]!] = totals[i]!;
      const rows = { ...selection.rows!, total: { low, high: undefined } };
      target.add(
        { index: selection.index, rows, samples: undefined, includes: undefined },
        selected,
        byFunction,
      );
      return 0;
    },
  };
}

/** @param marks - for each stack trace, bit `i` tells whether it has the query's function `i`. */
function addFunctions(sums: Float64Array, dataset: ObservedDataset, row: number, marks: Int32Array): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++) {
    let bits = marks[stacktrace[sample]!]!;
    if (bits === 0 || includes?.(sample) === false) continue;
    const amount = valueAt(value, sample);
    // Each round takes the lowest bit that is set.
    for (; bits !== 0; bits &= bits - 1) sums[31 - Math.clz32(bits & -bits)]! += amount;
  }
}
