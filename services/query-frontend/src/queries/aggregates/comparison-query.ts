import { aggregateStepMs } from "@hearth/analysis/aggregate-layout";
import {
  type ComparisonInputs,
  type ComparisonQuery,
  oneStep,
  type SampleSelection,
} from "@hearth/analysis/queries";
import { isGauge } from "@hearth/analysis/usage";
import { BUILD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { joinEstimates } from "../../estimates.ts";
import type { MergeCall } from "../../merge/merger.ts";
import { allowSubsamples } from "../../plan/query-scope.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { fetchReducedFunctions } from "../functions/functions-query.ts";
import { fetchApplication } from "../functions/service-application.ts";
import { fetchProratedSelection } from "../usage/proration.ts";
import {
  fetchAggregates,
  fetchAggregateUsage,
  chooseSubset,
  type AggregateSelection,
  type TimeBuckets,
  aggregateScopeOf,
} from "./aggregates-query.ts";

/** If only one side exceeds the time budget, the other side retains at least this many samples. */
const SMALL_SIDE_SAMPLES = 85_000;
/**
 * If we read this many samples, the estimate for a function with 5% of the total is within 8% of
 * its true value on each side.
 */
const MIN_RETAINED_SAMPLES = 12_000;

/**
 * Fetches the aggregates and totals of two selections. All comparisons start here, so that the same
 * two selections always give the same numbers.
 */
export async function fetchComparison(
  frontend: QueryFrontend,
  { profileTypeId, options, ...asked }: ComparisonQuery,
  call: MergeCall,
): Promise<ComparisonInputs> {
  const [a, b] = await Promise.all([
    fetchProratedSelection(frontend, asked.a, profileTypeId, call),
    fetchProratedSelection(frontend, asked.b, profileTypeId, call),
  ]);
  const application = fetchApplication(frontend, [a, b], call);
  const rangeMs = Math.max(lengthOf(a), lengthOf(b));
  const buckets = { stepMs: aggregateStepMs(rangeMs, isGauge(profileTypeId)), maxStepMs: rangeMs / 2 };
  const fetchBuilds = (side: SampleSelection) =>
    fetchAggregateUsage(frontend, side, call, {
      grid: oneStep(side.range),
      groupBy: [...new Set([VERSION_LABELS, ...Object.values(BUILD_LABELS)].flat())],
    });
  const [builds, estimated] = await Promise.all([
    Promise.all([a, b].map(fetchBuilds)),
    call.clientQuery && fetchEstimates(frontend, [a, b], buckets, call),
  ]);
  if (estimated) {
    const [ownA, ownB] = estimated.map((side, i) => ({
      ...side,
      builds: builds[i]!,
      sampledTotal: undefined,
    }));
    return {
      profileTypeId,
      stepMs: buckets.stepMs,
      whole: undefined,
      application: await application,
      a: ownA!,
      b: ownB!,
    };
  }

  const usages = await Promise.all(
    [a, b].map((side) => fetchAggregateUsage(frontend, side, call, { countsValues: true })),
  );
  // Of a large side, the aggregates cover only a random subset of the profiles. The lists and
  // graphs then need a separate query of all profiles, `whole`.
  const isLarge = usages.some((usage) => chooseSubset(usage, buckets).sample);
  const whole =
    options && isLarge
      ? await fetchReducedFunctions(
          frontend,
          { ...options, application: await application, sides: [a, b] },
          call,
        )
      : undefined;
  const sides = [a, b].map((side, i) => ({
    ...side,
    ...chooseSubset(usages[i]!, buckets, side.selector && whole?.overview.totals[i]),
  }));
  const aggregates = await fetchAggregates(frontend, sides, buckets, call);
  const [inputsA, inputsB] = sides.map(({ sample, total }, i) => ({
    aggregates: aggregates[i]!,
    usage: usages[i]!,
    builds: builds[i]!,
    sampledTotal: sample && total,
  }));
  return {
    profileTypeId,
    stepMs: buckets.stepMs,
    whole,
    application: await application,
    a: inputsA!,
    b: inputsB!,
  };
}

/**
 * If a side exceeds the time budget, both are read from stored subsets of their samples. These are
 * small enough for the aggregates to give the lists and graphs too. Returns undefined if both sides
 * can be exact.
 */
function fetchEstimates(
  frontend: QueryFrontend,
  sides: readonly SampleSelection[],
  buckets: TimeBuckets,
  call: MergeCall,
) {
  const scopes = sides.map((side) => {
    const scope = aggregateScopeOf(side, call);
    return (
      scope && {
        ...scope,
        allowedDownsampling: allowSubsamples(side.selector, {
          hours: buckets.stepMs % HOUR_MS === 0,
          share: 1 / 8,
          minRetainedCount: MIN_RETAINED_SAMPLES,
        }),
      }
    );
  });
  return frontend.executor.withPlans(scopes, call, async (plans) => {
    if (!plans.some(({ isEstimate }) => isEstimate)) return undefined;
    const usages = await Promise.all(sides.map((side) => fetchAggregateUsage(frontend, side, call)));
    const planned = plans.map((plan, i): AggregateSelection => {
      const maxSamplingInterval = chooseSubset(usages[i]!, buckets).total / SMALL_SIDE_SAMPLES;
      return {
        ...sides[i]!,
        sample: undefined,
        plan: { ...plan, read: (query) => plan.read(query, maxSamplingInterval) },
      };
    });
    const aggregates = await fetchAggregates(frontend, planned, buckets, call);
    return plans.map(({ estimates }, i) => ({
      aggregates: aggregates[i]!,
      usage: usages[i]!,
      samplingInterval: joinEstimates(estimates).samplingInterval,
    }));
  });
}

function lengthOf({ range }: SampleSelection): number {
  return range ? range.endMs + 1 - range.startMs : 0;
}
