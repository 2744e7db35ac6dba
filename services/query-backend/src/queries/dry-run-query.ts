import { create } from "@bufbuild/protobuf";
import { SAMPLING_INTERVALS } from "@hearth/block";
import { DryRunReportSchema } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../leaf/sum/accumulator.ts";

/**
 * Predicts the CPU time of reading all samples, and of reading only a subsample at each of the
 * `SAMPLING_INTERVALS`. See `DryRunReport`.
 */
export function dryRunAccumulator(): Accumulator {
  const dryRun = create(DryRunReportSchema, { firstMs: Infinity, lastMs: -Infinity });
  const costsMs = (dryRun.costsMs = SAMPLING_INTERVALS.map(() => 0));
  return {
    needs: { rows: true },
    add({ service, subsamples }) {
      if (!subsamples) return 0;
      dryRun.firstMs = Math.min(dryRun.firstMs, subsamples.firstMs);
      dryRun.lastMs = Math.max(dryRun.lastMs, subsamples.lastMs);
      if (dryRun.services.length < 2 && service !== dryRun.services[0]) dryRun.services.push(service);
      dryRun.exactCostMs += subsamples.exactCostMs;
      dryRun.finestSamplingInterval = Math.max(
        dryRun.finestSamplingInterval,
        subsamples.finestSamplingInterval,
      );
      for (let i = 0; i < costsMs.length; i++)
        costsMs[i]! += subsamples.choose(SAMPLING_INTERVALS[i]!).costMs;
      return 0;
    },
    report: () => ({ case: "dryRun", value: dryRun }),
  };
}
