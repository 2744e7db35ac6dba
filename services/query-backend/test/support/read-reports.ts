import { fromBinary } from "@bufbuild/protobuf";
import { exactToBigInt } from "@hearth/columns";
import { decodeProfileColumns } from "@hearth/profile";
import {
  ProfilesReportSchema,
  type Report,
  SeriesReportSchema,
  TimeSeriesReportSchema,
  UsageReportSchema,
} from "@hearth/proto/hearth/query/v1";
import { stringAt } from "@hearth/symbols";
import { sketchRows } from "@hearth/testing";
import { decodeTree } from "@hearth/tree";

/**
 * Decodes a tree report into a map from each node's path, such as `main;work`, to its self value.
 * Nodes with a self value of zero are left out.
 */
export function selfByPath(report: Report): Map<string, bigint> {
  const tree = decodeTree(valueOf(report, "tree").tree);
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
export function sumsByStack(report: Report): { total: bigint; stacks: Map<string, bigint> } | undefined {
  const { columns } = valueOf(report, "pprof");
  if (columns.length === 0) return undefined;
  const decoded = decodeProfileColumns(columns);
  const stacks = new Map<string, bigint>();
  for (const [stack, value] of sketchRows(decoded)[0]!.samples)
    stacks.set(stack, (stacks.get(stack) ?? 0n) + value);
  return { total: exactToBigInt(decoded.rows.total, 0), stacks };
}

/** Returns the content of a report, and throws if the report is of another kind. */
export function valueOf<Kind extends keyof Values>({ report }: Report, kind: Kind): Values[Kind] {
  if (report.case !== kind) throw new Error(`unexpected report: got=${report.case} want=${kind}`);
  return decode(report).value as Values[Kind];
}

type Values = { [Each in ReturnType<typeof decode> as NonNullable<Each["case"]>]: Each["value"] };

function decode(report: Report["report"]) {
  if (report.case === "series") return { ...report, value: fromBinary(SeriesReportSchema, report.value) };
  if (report.case === "timeSeries")
    return { ...report, value: fromBinary(TimeSeriesReportSchema, report.value) };
  if (report.case === "usage") return { ...report, value: fromBinary(UsageReportSchema, report.value) };
  if (report.case === "profiles") return { ...report, value: fromBinary(ProfilesReportSchema, report.value) };
  return report;
}

/** Normalizes a report so that comparisons ignore the order of its nodes and symbols. */
export function contentOf(report: Report): unknown {
  switch (report.report.case) {
    case "tree":
      return selfByPath(report);
    case "pprof":
      return sumsByStack(report);
    default:
      return decode(report.report).value;
  }
}
