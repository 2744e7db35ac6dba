import { exactToBigInt } from "@hearth/columns";
import { decodeProfileColumns } from "@hearth/profile";
import { stringAt } from "@hearth/symbols";
import { sketchRows } from "@hearth/testing";
import { decodeTree } from "@hearth/tree";
import type { LeafReport } from "../../src/leaf/leaf-request.ts";

/**
 * Decodes a tree report into a map from each node's path, such as `main;work`, to its self value.
 * Nodes with a self value of zero are left out.
 */
export function selfByPath(report: LeafReport): Map<string, bigint> {
  const tree = decodeTree((report as Extract<LeafReport, { type: "tree" }>).tree);
  const paths: string[] = [""];
  const sums = new Map<string, bigint>();
  for (let node = 1; node < tree.parent.length; node++) {
    const above = paths[tree.parent[node]!]!;
    paths.push((above === "" ? "" : `${above};`) + stringAt(tree.names, tree.name[node]!));
    if (exactToBigInt(tree.self, node) !== 0n) sums.set(paths[node]!, exactToBigInt(tree.self, node));
  }
  return sums;
}

/**
 * Decodes a pprof report and returns the sum for each stack along with the overall total. Returns
 * undefined if no series matched.
 */
export function sumsByStack(report: LeafReport): { total: bigint; stacks: Map<string, bigint> } | undefined {
  const { columns } = report as Extract<LeafReport, { type: "pprof" }>;
  if (columns.length === 0) return undefined;
  const decoded = decodeProfileColumns(columns);
  const stacks = new Map<string, bigint>();
  for (const [stack, value] of sketchRows(decoded)[0]!.samples)
    stacks.set(stack, (stacks.get(stack) ?? 0n) + value);
  return { total: exactToBigInt(decoded.rows.total, 0), stacks };
}

/** Builds the series of a report, so that a test can look at them more than once. */
export function built(report: LeafReport): LeafReport {
  return report.type === "timeSeries" ? { ...report, series: [...report.series] } : report;
}

/** Normalizes a report so that comparisons ignore the order of its nodes and symbols. */
export function contentOf(report: LeafReport): unknown {
  switch (report.type) {
    case "tree":
      return selfByPath(report);
    case "pprof":
      return sumsByStack(report);
    default:
      return report;
  }
}
