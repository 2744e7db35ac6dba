import { assertNever } from "@hearth/errors";
import { labelNames, labelValues } from "@hearth/labels";
import { LabelSetTable } from "@hearth/labels/sets";
import type {
  CellsQuery,
  HeatmapQuery,
  LeafQuery,
  LeafReport,
  PprofQuery,
  ProfilesQuery,
  SampleSelector,
  TimeSeriesQuery,
  TreeQuery,
  UsageQuery,
} from "../leaf/leaf-request.ts";
import { CellSums } from "./cells/cells-query.ts";
import type { Summarizer } from "../leaf/dataset-results.ts";
import { DistinctByBlock } from "./labels/distinct-by-block.ts";
import { FunctionMarks } from "../leaf/function-marks.ts";
import { heatmapReport } from "./time-series/heatmap-query.ts";
import { Observations, type ObservedDataset } from "./time-series/observations.ts";
import { ProfileList } from "./profiles/profiles-query.ts";
import { rowSummarizer } from "./time-series/row-sums.ts";
import { ALL_SAMPLES, SampleFilter } from "../leaf/sample-filter.ts";
import type { Needs, Selection } from "../leaf/selection.ts";
import type { SharedTables } from "../leaf/shared-tables.ts";
import { StackSum } from "../leaf/stack-sum.ts";
import { TimeSeriesSum } from "./time-series/time-series-query.ts";
import { UsageSum } from "./usage/usage-query.ts";

/** Collects the result of one query over several datasets. */
export interface Accumulator {
  readonly needs: Needs;
  /** Adds one dataset's selected data to the result and returns the number of samples read. */
  add(selection: Selection): number;
  /** Replaces `add` where the result of a dataset can be cached. */
  readonly summarizer?: Summarizer;
  report(): LeafReport;
}

/**
 * Creates the accumulator for the given type of query.
 *
 * @param blockCount - the number of blocks in the request.
 */
export function accumulatorOf(query: LeafQuery, tables: SharedTables, blockCount: number): Accumulator {
  switch (query.type) {
    case "labelNames":
      return labelNamesAccumulator(blockCount);
    case "labelValues":
      return labelValuesAccumulator(query.name, blockCount);
    case "series":
      return seriesAccumulator(query.labelNames);
    case "timeSeries":
      return timeSeriesAccumulator(query, tables);
    case "heatmap":
      return heatmapAccumulator(query, tables);
    case "tree":
      return treeAccumulator(query, tables);
    case "usage":
      return usageAccumulator(query, tables);
    case "profiles":
      return profilesAccumulator(query, tables);
    case "pprof":
      return pprofAccumulator(query, tables);
    case "cells":
      return cellsAccumulator(query, tables);
    default:
      return assertNever(query);
  }
}

function labelNamesAccumulator(blockCount: number): Accumulator {
  const names = new DistinctByBlock(blockCount);
  return {
    needs: {},
    add({ block, index, series }) {
      names.add(block, labelNames(index, series));
      return 0;
    },
    report: () => ({ type: "labelNames", names: names.strings, byBlock: names.byBlock() }),
  };
}

function labelValuesAccumulator(name: string, blockCount: number): Accumulator {
  const values = new DistinctByBlock(blockCount);
  return {
    needs: {},
    add({ block, index, series }) {
      values.add(block, labelValues(index, name, series));
      return 0;
    },
    report: () => ({ type: "labelValues", values: values.strings, byBlock: values.byBlock() }),
  };
}

function seriesAccumulator(names: readonly string[]): Accumulator {
  const table = new LabelSetTable();
  const sets = new Set<number>();
  return {
    needs: {},
    add({ index, series }) {
      const wanted = names.length > 0 ? names : index.columns.map((column) => column.name);
      // Sort the names so that a label set gets the same number in every dataset.
      const numberOf = table.numberer(index, [...new Set(wanted)].sort());
      for (const one of series) sets.add(numberOf(one));
      return 0;
    },
    report: () => ({ type: "series", labelSets: Array.from(sets, (set) => table.labelsOf(set)) }),
  };
}

function timeSeriesAccumulator(query: TimeSeriesQuery, tables: SharedTables): Accumulator {
  const sum = new TimeSeriesSum(query);
  const filter = new SampleFilter(query.selector ?? { ...ALL_SAMPLES, callSite: query.callSite }, tables);
  const { functions = [] } = query;
  const stacktracesIn = functions.length > 0 ? tables.symbols() : undefined;
  const marks =
    stacktracesIn &&
    new FunctionMarks(
      stacktracesIn,
      functions.map((name) => [name]),
    );
  const readsSpans = query.exemplars === "span";
  const needs = stacktracesIn
    ? { ...filter.needs, rows: true, stacktracesIn }
    : rowNeeds(filter.dropsSamples || readsSpans, tables, filter);
  const summarizer = rowSummarizer(sum, { filter, functions, marks });
  const isSummarized = (filter.dropsSamples || marks !== undefined) && !readsSpans;
  return {
    needs,
    ...(isSummarized && { summarizer }),
    add(selection) {
      const { index, rows, samples, selected } = selection;
      if (!rows || selected.length === 0) return 0;
      if (isSummarized) return summarizer.add(selection, summarizer.summarize(selection));
      const dataset = { index, rows, samples, includes: filter.samples(selection) };
      sum.add(dataset, filter.rows(selection), marks && summarizer.summarize(selection).byFunction);
      return 0;
    },
    report: () => ({ type: "timeSeries", series: sum.report() }),
  };
}

function heatmapAccumulator(query: HeatmapQuery, tables: SharedTables): Accumulator {
  const observations = new Observations(query.kind, query.groupBy);
  return {
    needs: rowNeeds(query.kind === "span", tables),
    add({ index, rows, selected, samples }) {
      if (rows) observations.add({ index, rows, samples, includes: undefined }, selected);
      return 0;
    },
    report: () => heatmapReport(observations, query),
  };
}

function rowNeeds(readsSamples: boolean, tables: SharedTables, filter?: SampleFilter): Needs {
  const needs = { ...filter?.needs, rows: true };
  // We request `nodesIn` only to learn how many stack traces the dataset has. The samples cannot be
  // decoded without that count.
  return readsSamples && !needs.stacktracesIn ? { ...needs, nodesIn: tables.tree() } : needs;
}

function treeAccumulator({ selector }: TreeQuery, tables: SharedTables): Accumulator {
  const nodesIn = tables.tree();
  const filter = new SampleFilter(selector, tables);
  const sum = new StackSum(nodesIn, "nodes", filter);
  return {
    needs: { ...filter.needs, rows: true, rollups: filter.allowsRollups, nodesIn },
    add: (selection) => sum.add(selection),
    summarizer: sum.summarizer(),
    report: () => ({ type: "tree", tree: sum.encode() }),
  };
}

function usageAccumulator(query: UsageQuery, tables: SharedTables): Accumulator {
  const sum = new UsageSum(query);
  return {
    ...rowReader(sum, query.selector, tables),
    report: () => ({ type: "usage", usage: sum.report() }),
  };
}

function profilesAccumulator({ selector, maxProfiles }: ProfilesQuery, tables: SharedTables): Accumulator {
  const list = new ProfileList();
  return {
    ...rowReader(list, selector, tables),
    report: () => ({ type: "profiles", ...list.largest(maxProfiles) }),
  };
}

/** Hands the rows of each dataset to `target`, along with a test for the selected samples. */
function rowReader(
  target: { add(dataset: ObservedDataset, selected: Uint32Array): void },
  selector: SampleSelector | undefined,
  tables: SharedTables,
): Omit<Accumulator, "report"> {
  const filter = new SampleFilter(selector ?? ALL_SAMPLES, tables);
  return {
    needs: rowNeeds(filter.dropsSamples, tables, filter),
    add(selection) {
      const { index, rows, samples } = selection;
      if (rows)
        target.add({ index, rows, samples, includes: filter.samples(selection) }, filter.rows(selection));
      return 0;
    },
  };
}

function pprofAccumulator({ selector }: PprofQuery, tables: SharedTables): Accumulator {
  const stacktracesIn = tables.symbols();
  const filter = new SampleFilter(selector, tables);
  const sum = new StackSum(stacktracesIn, "stacktraces", filter);
  return {
    needs: { ...filter.needs, rows: true, rollups: filter.allowsRollups, stacktracesIn },
    add: (selection) => sum.add(selection),
    summarizer: sum.summarizer(),
    report: () => ({ type: "pprof", columns: sum.hasDatasets ? sum.encode() : new Uint8Array(0) }),
  };
}

function cellsAccumulator(query: CellsQuery, tables: SharedTables): Accumulator {
  const stacktracesIn = tables.symbols();
  const filter = new SampleFilter(query.selector, tables);
  const sums = new CellSums(query, stacktracesIn, filter);
  return {
    needs: {
      ...filter.needs,
      rows: true,
      // Datasets rarely hold only one instance or endpoint, so looking for rollups wouldn't pay.
      rollups: filter.allowsRollups && !query.bySlot && query.optionalGroupBy.length === 0,
      rowsWithRollups: !query.sumsOnly,
      acceptsRollups: (dataset, index, series) => sums.isOneCell(dataset, index, series),
      stacktracesIn,
    },
    add: (selection) => sums.add(selection),
    report: () => ({ type: "cells", cells: sums.report() }),
  };
}
