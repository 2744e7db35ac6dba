import { fromBinary } from "@bufbuild/protobuf";
import { UsageReportSchema } from "@hearth/proto/hearth/query/v1";

import type { LabeledUsage, LabelTally, Recording, TimeGrid } from "../usage/index.ts";

/** Encoded `UsageReport` messages (totals of profiles over time), and their shared time steps. */
export interface UsageReports {
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
  /**
   * If set, a gauge's snapshots were weighted by the time that they cover, in this unit. See
   * docs/concepts/charts.md#gauges.
   */
  readonly gaugeUnitMs?: number | undefined;
}

export function decodeUsage({ reports }: Pick<UsageReports, "reports">): {
  groups: LabeledUsage[];
  tallies: LabelTally[];
  /** The number of sample values in the profiles, which tells what reading them would cost. */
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
