import { fromBinary } from "@bufbuild/protobuf";
import type { LabeledUsage, LabelTally } from "@hearth/analysis/usage";
import { UsageReportSchema } from "@hearth/proto/hearth/query/v1";

import type { UsageParts } from "../../merge/analysis-task.ts";

export function decodeUsage({ reports }: UsageParts): {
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
