import type { DatasetCallTree, Rollup } from "@hearth/block";
import { assertNever } from "@hearth/errors";
import { LabelSetKeys, distinctLabelSets, labelNames, labelValues, type SeriesIndex } from "@hearth/labels";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type {
  HeatmapQuery,
  LabelSet,
  LeafQuery,
  LeafReport,
  PprofQuery,
  SampleSelector,
  TimeSeriesQuery,
  TreeQuery,
  UsageQuery,
} from "./leaf-request.ts";
import { DistinctByBlock } from "./distinct-by-block.ts";
import { heatmapReport } from "./heatmap-query.ts";
import { Observations } from "./observations.ts";
import { stacktracesBelowCallSite } from "./select-samples.ts";
import { wantsWholeRows } from "./usable-rollups.ts";
import { selectProfiles } from "./select-rows.ts";
import type { SharedSymbols } from "./shared-symbols.ts";
import type { SharedTables } from "./shared-tables.ts";
import type { SharedTree } from "./shared-tree.ts";
import { StackSum } from "./stack-sum.ts";
import { TimeSeriesSum } from "./time-series-query.ts";
import { UsageSum } from "./usage-query.ts";

/** Specifies which parts of a dataset a query needs to read, besides the series. */
export interface Needs {
  readonly rows?: boolean;
  /**
   * Whether the query can use rollups (precomputed sums for each profile type) instead of reading
   * rows.
   */
  readonly rollups?: boolean;
  /**
   * The shared call tree that the dataset's stack traces should be mapped into, if the query needs
   * that mapping.
   */
  readonly nodesIn?: SharedTree;
  /**
   * The shared symbol table that the dataset's stack traces should be mapped into. This field is
   * set only if the query sums values per stack trace.
   */
  readonly stacktracesIn?: SharedSymbols;
  /** Whether the query needs the dataset's own call tree in order to filter by call site. */
  readonly tree?: boolean;
}

/**
 * The data that was selected from one dataset. An optional field is filled in only if at least one
 * query needs it.
 */
export interface Selection {
  /** The position of the dataset's block in the request. */
  readonly block: number;
  readonly index: SeriesIndex;
  /** The indexes of the matching series, in ascending order. */
  readonly series: Uint32Array;
  readonly rows?: RowColumns;
  /**
   * The indexes of the rows that belong to a matching series and fall within the query's time
   * range. Duplicate profiles are excluded.
   */
  readonly selected: Uint32Array;
  readonly samples?: SampleColumns;
  /** Precomputed sums. When present, they are used instead of `rows` and `samples`. */
  readonly rollups?: readonly Rollup[];
  /** Maps each of the dataset's stack traces to its node in the shared tree, `Needs.nodesIn`. */
  readonly nodes?: Uint32Array;
  /**
   * Maps each of the dataset's stack traces to its index in the shared symbol table,
   * `Needs.stacktracesIn`.
   */
  readonly stacktraces?: Uint32Array;
  readonly tree?: DatasetCallTree;
}

/** Collects the result of one query over several datasets. */
export interface Accumulator {
  readonly needs: Needs;
  /** Adds one dataset's selected data to the result and returns the number of samples read. */
  add(selection: Selection): number;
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
      return usageAccumulator(query);
    case "pprof":
      return pprofAccumulator(query, tables);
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
  const keys = new LabelSetKeys();
  const sets = new Map<string, LabelSet>();
  return {
    needs: {},
    add({ index, series }) {
      const wanted = names.length > 0 ? names : index.columns.map((column) => column.name);
      // Sort the names so that a label set produces the same map key in every dataset.
      const sorted = [...new Set(wanted)].sort();
      for (const set of distinctLabelSets(index, series, sorted)) sets.set(keys.of(set), set);
      return 0;
    },
    report: () => ({ type: "series", labelSets: [...sets.values()] }),
  };
}

function timeSeriesAccumulator(query: TimeSeriesQuery, tables: SharedTables): Accumulator {
  const sum = new TimeSeriesSum(query);
  const hasCallSite = query.callSite.length > 0;
  return {
    needs: { ...rowNeeds(hasCallSite || query.exemplars === "span", tables), tree: hasCallSite },
    add({ index, rows, selected, samples, tree }) {
      const below = stacktracesBelowCallSite(tree, query.callSite);
      const includes = below && samples && ((sample: number) => below[samples.stacktrace[sample]!] === 1);
      if (rows) sum.add({ index, rows, samples, includes }, selected);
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

function rowNeeds(readsSamples: boolean, tables: SharedTables): Needs {
  // We request `nodesIn` only to learn how many stack traces the dataset has. The samples cannot be
  // decoded without that count.
  return readsSamples ? { rows: true, nodesIn: tables.tree() } : { rows: true };
}

function treeAccumulator({ selector }: TreeQuery, tables: SharedTables): Accumulator {
  const nodesIn = tables.tree();
  const sum = new StackSum(nodesIn, selector);
  return {
    needs: { ...stackNeeds(selector), nodesIn },
    add: (selection) => addStacks(sum, selection, selection.nodes, selector),
    report: () => ({ type: "tree", tree: sum.encode() }),
  };
}

function usageAccumulator(query: UsageQuery): Accumulator {
  const sum = new UsageSum(query);
  return {
    needs: { rows: true },
    add({ index, rows, selected }) {
      if (rows) sum.add(index, rows, selected);
      return 0;
    },
    report: () => ({ type: "usage", usage: sum.report() }),
  };
}

function pprofAccumulator({ selector }: PprofQuery, tables: SharedTables): Accumulator {
  const stacktracesIn = tables.symbols();
  const sum = new StackSum(stacktracesIn, selector);
  let hasSeries = false;
  return {
    needs: { ...stackNeeds(selector), stacktracesIn },
    add(selection) {
      hasSeries = true;
      return addStacks(sum, selection, selection.stacktraces, selector);
    },
    report: () => ({ type: "pprof", columns: hasSeries ? sum.encode() : new Uint8Array(0) }),
  };
}

function stackNeeds(selector: SampleSelector): Needs {
  return { rows: true, rollups: wantsWholeRows(selector), tree: selector.callSite.length > 0 };
}

/**
 * Adds the selected samples or rollups to `sum` and returns the number of samples read.
 *
 * @param numberOf - maps each of the dataset's stack traces to its index in the shared table that
 *   `sum` uses.
 */
function addStacks(
  sum: StackSum,
  { rows, selected, samples, rollups, tree }: Selection,
  numberOf: Uint32Array | undefined,
  { profileIds }: SampleSelector,
): number {
  if (!numberOf) return 0;
  if (rollups) return sum.addRollups(rollups, numberOf);
  if (!rows || !samples) return 0;
  return sum.add({ rows, samples, numberOf, tree }, selectProfiles(rows, selected, profileIds));
}
