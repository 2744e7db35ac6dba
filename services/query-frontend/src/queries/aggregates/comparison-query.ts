import { type JsonValue, toJson } from "@bufbuild/protobuf";
import type { AnalysisOptions } from "@hearth/analysis";
import { aggregateStepMs } from "@hearth/analysis/aggregate-layout";
import { isGauge } from "@hearth/analysis/usage";
import { InvalidArgumentError } from "@hearth/errors";
import { BUILD_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import {
  type ComparedSelection,
  ComparedSelectionSchema,
  type CompareProfilesRequest,
} from "@hearth/proto/hearth/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { joinEstimates } from "../../estimates.ts";
import type { ComparisonInputs } from "../../merge/aggregates/decode-comparison.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { MergeCall } from "../../merge/merger.ts";
import { allowSubsamples, selectsIds } from "../../plan/query-scope.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { selectsSpans } from "../../request/sample-filter.ts";
import { optionsOf, type SampleSelection, selectionOf } from "../analysis-request.ts";
import { fetchReducedFunctions } from "../functions/functions-query.ts";
import { fetchOwnCodePrefixes } from "../functions/own-code-prefixes.ts";
import { fetchProratedSelection, fetchRateDuration, TOTALS_DIVISOR_MS } from "../usage/proration.ts";
import { oneStep } from "../usage/usage-query.ts";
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

export interface ComparisonQuery {
  readonly profileTypeId: string;
  /** The matchers of each side must select the profile type. */
  readonly a: SampleSelection;
  readonly b: SampleSelection;
  /** Asks for lists and graphs. A caller that needs only the `Finding` leaves it out. */
  readonly options?: AnalysisOptions;
}

/**
 * Fetches what `decodeComparison` needs to compare two selections. All comparisons start here, so
 * that the same two selections always give the same numbers.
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
    return { profileTypeId, stepMs: buckets.stepMs, whole: undefined, a: ownA!, b: ownB! };
  }

  const usages = await Promise.all(
    [a, b].map((side) => fetchAggregateUsage(frontend, side, call, { countsValues: true })),
  );
  // Of a large side, the aggregates cover only a random subset of the profiles. The lists and
  // graphs then need a separate query of all profiles, `whole`.
  const isLarge = usages.some((usage) => chooseSubset(usage, buckets).sample);
  const whole =
    options && isLarge
      ? await fetchReducedFunctions(frontend, { ...options, sides: [a, b] }, call)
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
  return { profileTypeId, stepMs: buckets.stepMs, whole, a: inputsA!, b: inputsB! };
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

/** Fetches the inputs of `CompareProfiles`. The query limits apply to each side separately. */
export async function fetchComparisonTask(
  frontend: QueryFrontend,
  request: CompareProfilesRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  if (!request.a || !request.b) {
    throw new InvalidArgumentError(
      'a comparison needs two sides: set "a" and "b", each with labelSelector, start and end',
    );
  }
  const { profileTypeId, filter } = request;
  const asked = optionsOf(frontend, call, request.options);
  const a = selectionOf(frontend, { ...request.a, profileTypeId, filter }, call);
  const b = selectionOf(frontend, { ...request.b, profileTypeId, filter }, call);
  const options = { ...asked, prefixes: await fetchOwnCodePrefixes(frontend, call) };
  // A span has no rate, and both sides need the same unit.
  const levelsAreTotals = selectsSpans(a.selector) || selectsSpans(b.selector);
  // The rates of a version are based on the time in which it ran, not on the whole range.
  const divisorOf = async ({ range, matchers, selector }: SampleSelection) =>
    matchers.some(({ name = "" }) => VERSION_LABELS.includes(name)) || selectsIds(selector)
      ? undefined
      : (await fetchRateDuration(frontend, range, call)).divisorMs;
  const [inputs, ...divisorsMs] = await Promise.all([
    fetchComparison(frontend, { profileTypeId, a, b, options }, call),
    ...[a, b].map(async (side) => (levelsAreTotals ? TOTALS_DIVISOR_MS : await divisorOf(side))),
  ]);
  const selections = { a: selectionJson(request.a), b: selectionJson(request.b) };
  return {
    type: "comparison",
    ...inputs,
    divisorsMs,
    levelsAreTotals,
    selections,
    options,
    isOtherCode: request.isOtherCode,
  };
}

function selectionJson(selection: ComparedSelection): JsonValue {
  return toJson(ComparedSelectionSchema, selection);
}
