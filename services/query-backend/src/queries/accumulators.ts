import { assertNever } from "@hearth/errors";
import { labelNames, labelValues } from "@hearth/labels";
import { LabelSetTable } from "@hearth/labels/sets";
import type {
  HeatmapQuery,
  LeafQuery,
  ProfilesQuery,
  SampleSelector,
  TimeSeriesQuery,
  UsageQuery,
} from "../leaf/leaf-request.ts";
import type { Accumulator, LeafTables } from "./accumulator.ts";
import { cellsAccumulator } from "./cells/cells-query.ts";
import { DistinctByBlock } from "./labels/distinct-by-block.ts";
import { linesAccumulator } from "./lines/lines-query.ts";
import { pprofAccumulator } from "./pprof/pprof-query.ts";
import { heatmapReport } from "./time-series/heatmap-query.ts";
import { Observations, type ObservedDataset } from "./time-series/observations.ts";
import { ProfileList } from "./profiles/profiles-query.ts";
import { RowReducer } from "./time-series/row-sums.ts";
import { ALL_SAMPLES, SampleFilter } from "../leaf/sample-filter.ts";
import type { SharedTables } from "../leaf/shared-tables.ts";
import { TimeSeriesSum } from "./time-series/time-series-query.ts";
import { treeAccumulator } from "./trees/tree-query.ts";
import { UsageSum } from "./usage/usage-query.ts";

/**
 * Creates the accumulator for the given type of query.
 *
 * @param blockCount - the number of blocks in the request.
 */
export function accumulatorOf(query: LeafQuery, leafTables: LeafTables, blockCount: number): Accumulator {
  const { tables } = leafTables;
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
      return heatmapAccumulator(query);
    case "tree":
      return treeAccumulator(query, leafTables);
    case "usage":
      return usageAccumulator(query, tables);
    case "profiles":
      return profilesAccumulator(query, tables);
    case "pprof":
      return pprofAccumulator(query, leafTables);
    case "cells":
      return cellsAccumulator(query, leafTables);
    case "lines":
      return linesAccumulator(query, leafTables);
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
  const hasFunctions = Boolean(query.functions?.length);
  const readsSpans = query.exemplars === "span";
  const reducer = new RowReducer(sum, query, filter, tables);
  return {
    needs: {
      rows: true,
      samples: filter.dropsSamples || readsSpans,
      calls: filter.needs.calls || hasFunctions,
    },
    ...((filter.dropsSamples || hasFunctions) && !readsSpans && { reducer }),
    add(selection) {
      const { index, rows, samples, selected } = selection;
      if (!rows || selected.length === 0) return 0;
      const dataset = { index, rows, samples, includes: filter.samples(selection) };
      sum.add(
        dataset,
        filter.rows(selection),
        hasFunctions ? reducer.sumsOf(selection).byFunction : undefined,
      );
      return 0;
    },
    report: () => ({ type: "timeSeries", series: sum.report() }),
  };
}

function heatmapAccumulator(query: HeatmapQuery): Accumulator {
  const observations = new Observations(query.kind, query.groupBy);
  return {
    needs: { rows: true, samples: query.kind === "span" },
    add({ index, rows, selected, samples }) {
      if (rows) observations.add({ index, rows, samples, includes: undefined }, selected);
      return 0;
    },
    report: () => heatmapReport(observations, query),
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
    needs: { ...filter.needs, rows: true },
    add(selection) {
      const { index, rows, samples } = selection;
      if (rows)
        target.add({ index, rows, samples, includes: filter.samples(selection) }, filter.rows(selection));
      return 0;
    },
  };
}
