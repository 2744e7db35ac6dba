import { fromBinary } from "@bufbuild/protobuf";
import {
  doubleFlamebearer,
  singleFlamebearer,
  type Timelines,
  drawDiff,
  drawFlameGraph,
  type EncodedTrees,
} from "@hearth/formats/output/flame-graph";
import { type EncodedResponse, encodeJson } from "@hearth/formats/output/message";
import type { ProfileType } from "@hearth/labels";
import { FlameGraphDiffSchema, FlameGraphSchema } from "@hearth/proto/querier/v1";
import type { ResponseLimit } from "@hearth/runtime";
import type { MinTotals } from "@hearth/tree";

import { MAX_GROUPS, timeline, type TimelineGrid } from "../time-series/timeline.ts";
import type { EncodedTimeSeries } from "../time-series/series-response.ts";
import { type MergedSeries, mergeTimeSeries, type TimeSeriesOptions } from "../time-series/time-series.ts";

/** The backends' partial results and the options needed to build a `/pyroscope/render` response. */
export interface RenderInput {
  readonly profileType: ProfileType;
  readonly trees: EncodedTrees;
  readonly maxNodes: number;
  readonly reports: EncodedTimeSeries;
  readonly options: TimeSeriesOptions;
  readonly grid: TimelineGrid;
}

/** Partial results and options for a `/pyroscope/render-diff` response. */
export interface RenderDiffInput {
  readonly profileType: ProfileType;
  readonly left: EncodedTrees;
  readonly right: EncodedTrees;
  /** A node is drawn only if its total reaches this minimum on the left or on the right. */
  readonly minTotals?: MinTotals;
  /** The maximum number of nodes in the combined graph, or 0 for no limit. */
  readonly maxNodes: number;
}

/** Merges the partial results into the JSON response body for `/pyroscope/render`. */
export function encodeRender(input: RenderInput, limit: ResponseLimit): EncodedResponse {
  const drawn = drawFlameGraph(input.trees, input.maxNodes, "binary", limit);
  const graph = fromBinary(FlameGraphSchema, drawn.bytes);
  const { series, isClamped } = mergeTimeSeries(input.reports, input.options, limit);
  const bytes = encodeJson(
    singleFlamebearer(input.profileType, graph, timelinesOf([...series], input)),
    limit,
  );
  return { bytes, isClamped: drawn.isClamped || isClamped };
}

/** Merges the partial results into the JSON response body for `/pyroscope/render-diff`. */
export function encodeRenderDiff(
  { profileType, left, right, maxNodes, minTotals }: RenderDiffInput,
  limit: ResponseLimit,
): EncodedResponse {
  const drawn = drawDiff(left, right, maxNodes, "binary", limit, minTotals);
  const graph = fromBinary(FlameGraphDiffSchema, drawn.bytes);
  return { bytes: encodeJson(doubleFlamebearer(profileType, graph), limit), isClamped: drawn.isClamped };
}

function timelinesOf(
  series: readonly MergedSeries[],
  { options, grid }: Pick<RenderInput, "options" | "grid">,
): Timelines {
  const [firstLabel] = options.groupBy;
  return {
    timeline: timeline(series.length === 1 ? series : [], grid),
    groups: firstLabel === undefined ? null : groups(series, firstLabel, grid),
  };
}

/** Builds one timeline for each value of `firstLabel`. Series without it are grouped under `*`. */
function groups(
  series: readonly MergedSeries[],
  firstLabel: string,
  grid: TimelineGrid,
): Timelines["groups"] {
  const byValue = Map.groupBy(
    series,
    ({ labels }) => labels.find(({ name }) => name === firstLabel)?.value ?? "*",
  );
  // The series are already sorted by descending total, so the first groups are the largest.
  const largest = [...byValue].slice(0, MAX_GROUPS);
  return Object.fromEntries(largest.map(([value, group]) => [value, timeline(group, grid)]));
}
