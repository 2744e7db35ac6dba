import { fromBinary } from "@bufbuild/protobuf";
import type { StepSums } from "@hearth/analysis";
import { TimeSeriesReportSchema } from "@hearth/proto/hearth/query/v1";

/** Adds up the backends' `TimeSeriesReport` messages for a chart of the functions `names`. */
export function decodeHistory(
  reports: readonly Uint8Array[],
  names: readonly string[],
  stepCount: number,
): StepSums {
  const hasProfiles = new Uint8Array(stepCount);
  const [instanceMs, totals] = [new Float64Array(stepCount), new Float64Array(stepCount)];
  const functions = names.map((name) => ({ name, sums: new Float64Array(stepCount) }));
  const series = reports.flatMap((report) => fromBinary(TimeSeriesReportSchema, report).series);
  for (const { bucket, sum, count, functionSum } of series) {
    for (const [point, step] of bucket.map(Number).entries()) {
      hasProfiles[step] = 1;
      instanceMs[step]! += Number(count[point]);
      totals[step]! += sum[point]!;
      for (const [i, { sums }] of functions.entries()) sums[step]! += functionSum[point * names.length + i]!;
    }
  }
  return { hasProfiles, instanceMs, totals, functions };
}
