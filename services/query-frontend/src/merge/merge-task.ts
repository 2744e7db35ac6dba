import { fromBinary } from "@bufbuild/protobuf";
import { assertNever } from "@hearth/errors";
import { ProfileSchema } from "@hearth/proto/google/v1";
import { SelectMergeStacktracesResponseSchema } from "@hearth/proto/querier/v1";
import { profileToDot } from "@hearth/render/dot";
import { drawDiff, drawFlameGraph, encodeMergedTree, type EncodedTrees } from "@hearth/render/flame-graph";
import { type EncodedAnswer, encodeMessage } from "@hearth/render/message";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import { encodeBinariesAnswer } from "./binaries-answer.ts";
import { encodeLabelSetsAnswer, type EncodedLabelSets, type LabelSetOptions } from "./label-sets-answer.ts";
import { encodeHeatmapAnswer, type HeatmapOptions } from "./heatmap-answer.ts";
import { mergePprof, type PprofOptions } from "./merge-pprof.ts";
import { encodeRender, encodeRenderDiff, type RenderDiffParts, type RenderParts } from "./render-answers.ts";
import { encodeSeriesAnswer, type EncodedTimeSeries } from "./series-answer.ts";
import { encodeStringsAnswer, type StringsOptions } from "./strings-answer.ts";
import type { TimeSeriesOptions } from "./time-series.ts";

/**
 * Describes the final step of a query: merging the backends' partial results, then truncating and
 * encoding the output. A `maxNodes` of 0 disables truncation.
 */
export type MergeTask =
  | {
      readonly type: "flame-graph";
      readonly trees: EncodedTrees;
      readonly maxNodes: number;
      readonly format: Encoding;
    }
  | { readonly type: "stacktraces-json"; readonly response: Uint8Array }
  | { readonly type: "tree"; readonly trees: EncodedTrees; readonly maxNodes: number }
  | {
      readonly type: "diff";
      readonly left: EncodedTrees;
      readonly right: EncodedTrees;
      readonly maxNodes: number;
      readonly format: Encoding;
    }
  | {
      readonly type: "pprof";
      readonly columns: readonly Uint8Array[];
      readonly options: PprofOptions;
    }
  | {
      readonly type: "dot";
      readonly columns: readonly Uint8Array[];
      readonly options: Omit<PprofOptions, "format">;
      readonly maxNodes: number;
    }
  | {
      readonly type: "time-series";
      readonly reports: EncodedTimeSeries;
      readonly options: TimeSeriesOptions;
      readonly format: Encoding;
    }
  | {
      readonly type: "heatmap";
      readonly reports: EncodedTimeSeries;
      readonly options: HeatmapOptions;
      readonly format: Encoding;
    }
  | {
      readonly type: "label-sets";
      readonly reports: EncodedLabelSets;
      readonly options: LabelSetOptions;
      readonly format: Encoding;
    }
  | {
      readonly type: "strings";
      readonly strings: readonly string[];
      readonly options: StringsOptions;
      readonly format: Encoding;
    }
  | { readonly type: "binaries"; readonly columns: readonly Uint8Array[] }
  | { readonly type: "render"; readonly parts: RenderParts }
  | { readonly type: "render-diff"; readonly parts: RenderDiffParts };

/**
 * Runs a merge task. The partial results and the output are passed in encoded form, so that the
 * task can run on a worker thread.
 *
 * @returns the encoded response. Depending on the task, this is a protobuf message, JSON, a tree or
 *   a Graphviz graph.
 * @throws {InvalidArgumentError} if the response would exceed `limit`.
 */
export function runMergeTask(task: MergeTask, limit: ResponseLimit): EncodedAnswer {
  const answer = encodeAnswer(task, limit);
  limit.check(answer.bytes.length);
  return answer;
}

function encodeAnswer(task: MergeTask, limit: ResponseLimit): EncodedAnswer {
  switch (task.type) {
    case "flame-graph":
      return drawFlameGraph(task.trees, task.maxNodes, task.format, limit);
    case "tree":
      return encodeMergedTree(task.trees, task.maxNodes);
    case "stacktraces-json":
      return stacktracesJson(task.response, limit);
    case "diff":
      return drawDiff(task.left, task.right, task.maxNodes, task.format, limit);
    case "pprof":
      return mergePprof(task.columns, task.options, limit);
    case "dot":
      return drawDot(task.columns, task.options, task.maxNodes, limit);
    case "time-series":
      return encodeSeriesAnswer(task.reports, task.options, task.format, limit);
    case "heatmap":
      return encodeHeatmapAnswer(task.reports, task.options, task.format, limit);
    case "label-sets":
      return encodeLabelSetsAnswer(task.reports, task.options, task.format, limit);
    case "strings":
      return encodeStringsAnswer(task.strings, task.options, task.format, limit);
    case "binaries":
      return encodeBinariesAnswer(task.columns);
    case "render":
      return encodeRender(task.parts, limit);
    case "render-diff":
      return encodeRenderDiff(task.parts, limit);
    default:
      return assertNever(task);
  }
}

/** Returns the encoded inputs of a task. */
export function taskParts(task: MergeTask): readonly Uint8Array[] {
  switch (task.type) {
    case "flame-graph":
    case "tree":
      return task.trees;
    case "stacktraces-json":
      return [task.response];
    case "diff":
      return [...task.left, ...task.right];
    case "pprof":
    case "dot":
    case "binaries":
      return task.columns;
    case "time-series":
    case "heatmap":
    case "label-sets":
      return task.reports;
    case "strings":
      return [];
    case "render":
      return [...task.parts.trees, ...task.parts.reports];
    case "render-diff":
      return [...task.parts.left, ...task.parts.right];
    default:
      return assertNever(task);
  }
}

/**
 * The cost of sorting one string, as estimated by {@link taskCost}. Costs are measured in bytes, so
 * sorting a string counts the same as processing this many bytes of flame graph input.
 */
const STRING_BYTES = 32;

/**
 * Estimates the cost of a task, so that expensive tasks can be kept off the main thread. One unit
 * is the cost of merging one byte of flame graph input. Inputs that need more work per byte, such
 * as time series and label sets, are weighted more heavily.
 */
export function taskCost(task: MergeTask): number {
  // Drawing a graph is quadratic in its nodes, so even a small profile may take long.
  if (task.type === "dot") return Infinity;
  if (task.type === "strings")
    return task.strings.reduce((sum, text) => sum + STRING_BYTES + text.length / 4, 0);
  return taskParts(task).reduce((sum, part) => sum + part.length, 0) * byteWeight(task);
}

function byteWeight(task: MergeTask): number {
  if (task.type === "stacktraces-json") return 16;
  if (task.type === "heatmap") return 100;
  if (task.type === "render" && task.parts.options.groupBy.length > 0) return 100;
  return task.type === "time-series" || task.type === "label-sets" ? 8 : 1;
}

function stacktracesJson(response: Uint8Array, limit: ResponseLimit): EncodedAnswer {
  const schema = SelectMergeStacktracesResponseSchema;
  return { bytes: encodeMessage(schema, fromBinary(schema, response), "json", limit), isCut: false };
}

function drawDot(
  columns: readonly Uint8Array[],
  options: Omit<PprofOptions, "format">,
  maxNodes: number,
  limit: ResponseLimit,
): EncodedAnswer {
  const { bytes, isCut } = mergePprof(columns, { ...options, format: "binary" }, limit);
  const graph = profileToDot(fromBinary(ProfileSchema, bytes), maxNodes, limit.check);
  return { bytes: new TextEncoder().encode(graph), isCut };
}
