import { ExactSums } from "@hearth/columns";
import { labelValue, withLabels } from "@hearth/labels";
import type { ConvertedProfile } from "@hearth/otlp";
import type { SampleGroup } from "@hearth/profile";
import { SAMPLED_LABEL, type SeriesJudge, type MeteringVerdict } from "../metering/judge-series.ts";
import { groupByService } from "../pprof/split-samples.ts";

/**
 * The verdict for a profile in an OTLP export. A profile that covers several services gets a
 * separate verdict for each service.
 */
export interface JudgedProfile {
  /** Index of the profile in the export. */
  readonly index: number;
  /** Value of the label `__name__`. */
  readonly profileName: string;
  readonly sampleCount: number;
  readonly verdict: MeteringVerdict;
}

export interface JudgedExport {
  /** The profiles to store. Any dropped or refused series have been removed from them. */
  readonly profiles: readonly ConvertedProfile[];
  readonly judged: readonly JudgedProfile[];
}

/**
 * Applies the tenant's metering rules to the profiles in an OTLP export. The rules are evaluated
 * separately for each service in a profile, using the labels of that service's first series.
 *
 * Note that the rules run after relabeling here, whereas for pprof profiles they run before it.
 */
export function judgeExport(profiles: readonly ConvertedProfile[], judge: SeriesJudge): JudgedExport {
  const judged: JudgedProfile[] = [];
  const kept = profiles.flatMap((profile) => {
    const groups: SampleGroup[] = [];
    for (const own of groupByService(profile.groups).values()) {
      const { labels } = own[0]!;
      const verdict = judge(labels);
      const sampleCount = own.reduce((sum, { count }) => sum + count, 0);
      judged.push({
        index: profile.index,
        profileName: labelValue(labels, "__name__"),
        sampleCount,
        verdict,
      });
      if (verdict.fate === "keep") groups.push(...own);
      else if (verdict.fate === "strip") groups.push(...own.map(strip));
    }
    return groups.length === 0 ? [] : [{ ...profile, groups }];
  });
  return { profiles: kept, judged };
}

/** Drops the stack traces from a series, keeping only its totals. */
function strip({ labels, count, values }: SampleGroup): SampleGroup {
  return {
    labels: withLabels(labels, SAMPLED_LABEL),
    count: 1,
    stacktrace: new Uint32Array(1),
    values: values.map((column) => {
      const sum = new ExactSums(1);
      for (let i = 0; i < count; i++) sum.add(0, column.low[i]!, column.high?.[i] ?? 0);
      return { low: sum.low, high: sum.high };
    }),
    spanId: undefined,
    traceId: undefined,
  };
}
