import { fromBinary } from "@bufbuild/protobuf";
import type { LabeledUsage, LabelTally, Recording, TimeGrid } from "@hearth/analysis/usage";
import { UsageReportSchema } from "@hearth/proto/hearth/query/v1";

/** Encoded `UsageReport` messages from the backends, and the grid that they share. */
export interface UsageReports {
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
  /** That of the query's weighting, if it had one. */
  readonly gaugeUnitMs?: number | undefined;
}

export function decodeUsage({ reports }: Pick<UsageReports, "reports">): {
  groups: LabeledUsage[];
  tallies: LabelTally[];
  valueCount: number;
} {
  const decoded = reports.map((report) => fromBinary(UsageReportSchema, report));
  return {
    groups: decoded.flatMap(({ groups }) => groups),
    tallies: decoded.flatMap(({ tallies }) => tallies),
    valueCount: decoded.reduce((sum, { valueCount }) => sum + valueCount, 0),
  };
}

export function decodeRecordings(report: Uint8Array): Recording[] {
  return fromBinary(UsageReportSchema, report).recordings;
}
