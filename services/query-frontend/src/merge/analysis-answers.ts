import { type DescMessage, fromBinary, fromJson, type JsonValue, toBinary } from "@bufbuild/protobuf";
import {
  analyzeProfile,
  compareProfiles,
  type ComparedTrees,
  coverageOf,
  isGauge,
  reportChanges,
  reportLabelTotals,
} from "@hearth/analysis";
import { type LabeledUsage, type LabelTally, mergeUsage } from "@hearth/analysis/usage";
import { WORD } from "@hearth/columns";
import { assertNever } from "@hearth/errors";
import { UsageReportSchema } from "@hearth/proto/hearth/query/v1";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { sumTrees } from "@hearth/render/flame-graph";
import { encodeJson } from "@hearth/render/message";
import type { ResponseLimit, Encoding } from "@hearth/runtime";
import { stringAt, type StringColumn } from "@hearth/symbols";
import { type Tree, TreeBuilder } from "@hearth/tree";

import type { AnalysisTask, ComparedParts, UsageParts } from "./analysis-task.ts";

/**
 * Runs a task and encodes its response. The analysis library returns objects that already follow
 * protobuf's JSON mapping, so a JSON response needs no conversion.
 */
export function encodeAnalysis(
  task: AnalysisTask,
  format: Encoding,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const [schema, result] = analyze(task);
  if (format === "json") return encodeJson(result, limit);
  limit.checkValue(result, format);
  return toBinary(schema, fromJson(schema, result as JsonValue));
}

function analyze(task: AnalysisTask): [DescMessage, unknown] {
  const { method } = AnalysisService;
  switch (task.type) {
    case "profile": {
      const tree = sumTrees(task.trees);
      const named = { ...tree, names: decodeNames(tree.names), self: selfValues(tree) };
      return [method.analyzeProfile.output, analyzeProfile(named, task.options)];
    }
    case "comparison":
      return [
        method.compareProfiles.output,
        compareProfiles(align(task, isGauge(task.profileTypeId)), task.options),
      ];
    case "label-totals": {
      const { groups, tallies } = decodeUsage(task.usage);
      const byType = Map.groupBy(groups, ({ labels }) => labels["__profile_type__"] ?? "");
      return [
        method.getLabelTotals.output,
        reportLabelTotals(byType, tallies, { ...task, grid: task.usage.grid }),
      ];
    }
    case "changes": {
      const options = { ...task.options, grid: task.usage.grid, isGauge: isGauge(task.profileTypeId) };
      return [method.listChanges.output, reportChanges(decodeUsage(task.usage).groups, options)];
    }
    default:
      return assertNever(task);
  }
}

/** Maps both sides of a comparison onto one set of nodes. */
function align(sides: Record<"a" | "b", ComparedParts>, isGauge: boolean): ComparedTrees {
  const builder = new TreeBuilder();
  const merge = ({ trees, usage }: ComparedParts) => {
    const tree = sumTrees(trees);
    return { usage, values: selfValues(tree), nodes: builder.mergeNodes(tree.names, tree.parent, tree.name) };
  };
  const [a, b] = [merge(sides.a), merge(sides.b)];
  const side = ({ usage, values, nodes }: typeof a): ComparedTrees["a"] => {
    const self = new Float64Array(builder.nodeCount);
    for (let node = 1; node < nodes.length; node++) self[nodes[node]!]! += values[node]!;
    return { self, ...coverageOf(mergeUsage(decodeUsage(usage).groups, usage.grid), usage.grid) };
  };
  const { names, parent, name } = builder.nodes();
  return { names: decodeNames(names), parent, name, a: side(a), b: side(b), isGauge };
}

function decodeNames(names: StringColumn): string[] {
  return Array.from({ length: names.offsets.length - 1 }, (_, index) => stringAt(names, index));
}

function selfValues({ self: { low, high } }: Tree): Float64Array {
  return high ? low.map((value, node) => value + high[node]! * WORD) : low;
}

function decodeUsage({ reports }: UsageParts): { groups: LabeledUsage[]; tallies: LabelTally[] } {
  const decoded = reports.map((report) => fromBinary(UsageReportSchema, report));
  return {
    groups: decoded.flatMap(({ groups }) => groups),
    tallies: decoded.flatMap(({ tallies }) => tallies),
  };
}
