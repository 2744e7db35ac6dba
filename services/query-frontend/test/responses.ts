import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { TimeSeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { encodeProfileColumns, type ProfileColumns } from "@hearth/profile";
import { buildProfileColumns, encodedTree } from "@hearth/testing";
import { encodeTree, frameKeys, TreeBuilder } from "@hearth/tree";

import type { Report } from "./fakes.ts";

/** Builds a backend's report for a tree query. */
export function treeReport(...lines: readonly string[]): Report {
  return { case: "tree", value: { tree: encodedTree(...lines) } };
}

/** Builds profile columns from lines such as `main;handle+inlined 5`. */
export function profileColumns(...lines: readonly string[]): ProfileColumns {
  const samples = lines.map((line) => {
    const [stack = "", value = "0"] = line.split(" ");
    return [stack, BigInt(value)] as const;
  });
  return buildProfileColumns([{ labels: {}, timeMs: 0, id: 1, samples }]);
}

export function encodedColumns(...lines: readonly string[]): Uint8Array {
  return encodeProfileColumns(profileColumns(...lines));
}

/** Builds a backend's report for a time series query. */
export function timeSeriesReport(series: MessageInitShape<typeof TimeSeriesReportSchema>["series"]): Report {
  const report = create(TimeSeriesReportSchema, { series: series ?? [] });
  return { case: "timeSeries", value: toBinary(TimeSeriesReportSchema, report) };
}

/** Encodes stacks such as `main;work 5` in `TREE_VIEW_FRAMES`, without a service or files. */
export function encodedFrames(...stacks: string[]): Uint8Array {
  const builder = new TreeBuilder();
  for (const [path = "", value] of stacks.map((stack) => stack.split(" "))) {
    const node = ["", ...path.split(";")].reduce(
      (above, frame) => builder.child(above, builder.name(frame)),
      0,
    );
    builder.addSelf(node, Number(value));
  }
  const tree = builder.build();
  const name = tree.names.offsets.slice(1).map((_, i) => i);
  return encodeTree({
    ...tree,
    names: frameKeys({ strings: tree.names, name, file: name.map(() => 0) }, ""),
  });
}
