import { type Aggregate, coverageOf, isGauge } from "@hearth/analysis";
import { type ComparisonInputs, decodeSides, decodeUsage } from "@hearth/analysis/queries";
import { sum } from "@hearth/analysis/statistics";
import { mergeUsage, rangeLevelOf, type TimeGrid, type Usage } from "@hearth/analysis/usage";
import { buildOf, type ComparedProfiles, isSideBySide, newVersionOf } from "@hearth/findings";

/**
 * Turns the result of `fetchComparison` into the input of `compareProfiles`.
 *
 * @param wantsPeers - scales the level of A to as many instances as B has. That is always done for
 *   two versions that ran side by side, or a slow canary would seem to use less than the rest.
 */
export function decodeComparison(inputs: ComparisonInputs, wantsPeers = false): ComparedProfiles {
  const { tree, sides, weighted } = decodeSides([inputs.a.aggregates, inputs.b.aggregates]);
  const [a, b] = [inputs.a, inputs.b].map(({ usage, sampledTotal, samplingInterval }, i) => {
    const whole = mergeUsage(decodeUsage(usage).groups, usage.grid);
    const aggregates = sampledTotal === undefined ? sides[i]! : scaledTo(sampledTotal, sides[i]!);
    const coverage = coverageOf(whole, usage.grid);
    const divisorMs = inputs.divisorsMs?.[i] ?? coverage.coveredMs;
    return {
      ...coverage,
      ...(weighted[i]!.length > 0 && { weighted: weighted[i]! }),
      displayed: {
        total: whole.total,
        perProfile: whole.total / whole.profileCount,
        level: rangeLevelOf(whole, { ...usage, divisorMs }, isGauge(inputs.profileTypeId)),
      },
      aggregates: samplingInterval
        ? aggregates.map((aggregate) => ({ ...aggregate, samplingInterval }))
        : aggregates,
      bucketsMs: bucketsOf(whole, usage.grid, inputs.stepMs),
    };
  });
  const isSampled = inputs.a.sampledTotal !== undefined || inputs.b.sampledTotal !== undefined;
  const builds = { a: decodeUsage(inputs.a.builds).groups, b: decodeUsage(inputs.b.builds).groups };
  const newVersion = newVersionOf(builds);
  const bucketsMs = { a: a!.bucketsMs, b: b!.bucketsMs };
  const peerLevel = (b!.displayed.level * a!.displayed.perProfile) / b!.displayed.perProfile;
  const isAgainstPeers =
    (wantsPeers || (newVersion !== undefined && isSideBySide(bucketsMs))) &&
    // The level of a gauge is per instance anyway.
    !isGauge(inputs.profileTypeId) &&
    !inputs.levelsAreTotals &&
    Number.isFinite(peerLevel);
  return {
    tree,
    a: isAgainstPeers ? { ...a!, displayed: { ...a!.displayed, level: peerLevel } } : a!,
    b: b!,
    isAgainstPeers,
    isGauge: isGauge(inputs.profileTypeId),
    builds: { a: buildOf(builds.a), b: buildOf(builds.b) },
    newVersion,
    ...(isSampled && { sampledBucketsMs: bucketsMs }),
  };
}

/** All values get the same factor, so that the smallest still show the value of one sample. */
function scaledTo(total: number, aggregates: readonly Aggregate[]): Aggregate[] {
  const factor = total / (sum(aggregates.map(({ values }) => sum(values))) || 1);
  return aggregates.map((aggregate) => ({
    ...aggregate,
    profileCount: factor * aggregate.profileCount,
    values: Float64Array.from(aggregate.values).map((value) => factor * value),
  }));
}

function bucketsOf({ counts }: Usage, grid: TimeGrid, stepMs: number): number[] {
  const timesMs = counts.flatMap((count, step) => (count > 0 ? grid.startMs + step * grid.stepMs : []));
  return timesMs.map((timeMs) => Math.floor(timeMs / stepMs) * stepMs);
}
