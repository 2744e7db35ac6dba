import { assertNever } from "@hearth/errors";
import type { Accumulator } from "../leaf/sum/accumulator.ts";
import type { LeafQuery, LeafRequest } from "../leaf/leaf-request.ts";
import { aggregatesAccumulator } from "./aggregates/aggregates-query.ts";
import { labelNamesAccumulator, labelValuesAccumulator, seriesAccumulator } from "./label-queries.ts";
import { linesAccumulator } from "./lines/lines-query.ts";
import { pprofAccumulator } from "./pprof/pprof-query.ts";
import { profilesAccumulator } from "./profiles/profiles-query.ts";
import { heatmapAccumulator } from "./time-series/heatmap-query.ts";
import { timeSeriesAccumulator } from "./time-series/time-series-accumulator.ts";
import { treeAccumulator } from "./trees/tree-query.ts";
import { usageAccumulator } from "./usage/usage-query.ts";
import { dryRunAccumulator } from "./dry-run-query.ts";
import type { LeafTables } from "../leaf/stacks/shared-tables.ts";

/** Creates the accumulator for the given type of query. */
export function accumulatorOf(
  { case: kind, value: query }: LeafQuery,
  leafTables: LeafTables,
  { blocks, proration }: LeafRequest,
): Accumulator {
  const { tables } = leafTables;
  switch (kind) {
    case "labelNames":
      return labelNamesAccumulator(blocks.length);
    case "labelValues":
      return labelValuesAccumulator(query.name, blocks.length);
    case "series":
      return seriesAccumulator(query.labelNames);
    case "timeSeries":
      return timeSeriesAccumulator(query, tables, proration);
    case "heatmap":
      return heatmapAccumulator(query);
    case "tree":
      return treeAccumulator(query, leafTables);
    case "usage":
      return usageAccumulator(query, tables, proration);
    case "profiles":
      return profilesAccumulator(query, tables);
    case "pprof":
      return pprofAccumulator(query, leafTables);
    case "aggregates":
      return aggregatesAccumulator(query, leafTables, proration);
    case "lines":
      return linesAccumulator(query, leafTables);
    case "dryRun":
      return dryRunAccumulator();
    default:
      return assertNever(kind);
  }
}
