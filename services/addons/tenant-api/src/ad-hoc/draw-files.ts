import { fromBinary } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import {
  drawDiff,
  drawFlameGraph,
  doubleFlamebearer,
  singleFlamebearer,
} from "@hearth/formats/output/flame-graph";
import { briefQuote } from "@hearth/labels";
import { FlameGraphDiffSchema, FlameGraphSchema } from "@hearth/proto/querier/v1";
import type { ResponseLimit } from "@hearth/runtime";
import { encodeTree } from "@hearth/tree";

import { type FileProfile, type NamedFile, readFile, treeOf } from "./read-file.ts";

export interface DrawTask {
  readonly left: NamedFile;
  /** With a second file, the result is a diff. */
  readonly right?: NamedFile;
  /** Defaults to the first type that all files have. */
  readonly profileType?: string | undefined;
  readonly maxNodes: number;
}

export interface Drawing {
  readonly profileType: string;
  readonly profileTypes: string[];
  /** The flame graph in Pyroscope's JSON format, which is called flamebearer. */
  readonly flamebearerProfile: string;
}

export function drawFiles(task: DrawTask, limit: ResponseLimit): Drawing {
  const left = readFile(task.left);
  const right = task.right && readFile(task.right);
  const profileTypes = [...left.keys()].filter((type) => right?.has(type) ?? true);
  if (right && profileTypes.length === 0) {
    throw new InvalidArgumentError(
      `no common profile types between left (${listed(left.keys())}) and right (${listed(right.keys())})`,
    );
  }
  const profileType = task.profileType || profileTypes[0]!;
  if (!profileTypes.includes(profileType)) {
    throw new InvalidArgumentError(
      `unknown profile type ${briefQuote(profileType)}: expected one of ${listed(profileTypes)}`,
    );
  }
  const graph = draw(profileType, left.get(profileType)!, right?.get(profileType), task.maxNodes, limit);
  limit.checkValue(graph, "json");
  return { profileType, profileTypes, flamebearerProfile: JSON.stringify(graph) };
}

function draw(
  sampleType: string,
  left: FileProfile,
  right: FileProfile | undefined,
  maxNodes: number,
  limit: ResponseLimit,
): object {
  const type = { name: "", sampleType, sampleUnit: left.unit, periodType: "", periodUnit: "" };
  const trees = [encodeTree(treeOf(left, maxNodes))];
  if (right) {
    const { bytes } = drawDiff(trees, [encodeTree(treeOf(right, maxNodes))], maxNodes, "binary", limit);
    return doubleFlamebearer(type, fromBinary(FlameGraphDiffSchema, bytes));
  }
  const graph = fromBinary(FlameGraphSchema, drawFlameGraph(trees, maxNodes, "binary", limit).bytes);
  const single = singleFlamebearer(type, graph, { timeline: null, groups: null });
  // The unit is empty for plain sample counts, as in collapsed stacks. Match Pyroscope, which
  // returns slightly different metadata for those.
  return left.unit === ""
    ? { ...single, metadata: { ...single.metadata, spyName: "unknown" }, groups: {} }
    : single;
}

function listed(types: Iterable<string>): string {
  return `[${[...types].join(" ").slice(0, 500)}]`;
}
