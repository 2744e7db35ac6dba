/*
 * Compares the aggregates (profiles summed by labels, instance group and time bucket) of an older
 * side A and a newer side B, and returns a finding: a verdict with its causes. Gauges and lock
 * waits have their own tests. All other types get their verdict from `evaluate.ts`, which four
 * things can overrule. It becomes "unclear" if load could explain a longer wait, if the sides'
 * names don't match, or if "faster" came with a new runtime. It becomes "slower" if the garbage
 * collector works harder.
 */
import type { Aggregate, LineTree, OwnCodeHints } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { blindSpotOf } from "../blind-spot.ts";
import { MIN_CHANGE, MIN_LEAK_GROWTH, MIN_SIDE_MS } from "../thresholds.ts";
import { attribute } from "./attribution.ts";
import { mapSides, type Sides, totalOf } from "./row-table.ts";
import { commitsUrlOf, runtimeChangeOf } from "./builds.ts";
import { Causes } from "./causes.ts";
import { testCollector } from "./collector.ts";
import {
  type ChangeEstimate,
  estimateOf,
  type Finding,
  type FindingCause,
  pointEstimate,
  withSummary,
} from "./finding.ts";
import { evaluate, type Evaluation } from "./evaluate.ts";
import { findLeak, findOldLeak } from "./leaks.ts";
import { measure, type Measurement } from "./measure.ts";
import { findNameProblem } from "./name-problems.ts";
import { testShare } from "./shares.ts";
import { type Details, type Measured, type SummaryContext, summarize } from "./summary.ts";
import { type TestedCostCenter, testTogether, type CostCenterTests } from "./significance.ts";
import { discountWaits, isLockTime, evaluateLocks } from "./waits.ts";

/**
 * The aggregates are grouped by `ENDPOINT_LABELS`, which name the kind of request, such as
 * `http_route`. Both sides have the same time buckets.
 */
export interface ComparedAggregates extends Sides<readonly Aggregate[]> {
  readonly tree: LineTree;
  readonly isGauge: boolean;
}

export type FindingOptions = Omit<SummaryContext, "isGauge"> & OwnCodeHints;

/** The shorter side has too few profiles. It covers `measuredMs`. */
export interface TooEarly {
  readonly measuredMs: number;
  /** Whether that side is a release's predecessor, which has stopped running. */
  readonly hasPredecessorEnded?: boolean;
}

const MAX_CAUSES = 5;

/** The finding of a comparison that measured nothing, apart from its verdict. */
export const NOTHING_MEASURED: Omit<Measured, "verdict"> = {
  ...pointEstimate(0),
  loadChange: 0,
  causes: [],
  relatedName: "",
  smallestVisibleChange: 0,
  smallestVisibleChangeInLargest: 0,
  isSideBySide: false,
};

export const NO_SAMPLES: Finding = cannotTell("one side has no samples");

export function cannotTell(reason: string): Finding {
  return withSummary({
    ...NOTHING_MEASURED,
    verdict: "unclear",
    headline: `Cannot tell: ${reason}.`,
    detail: "",
  });
}

/**
 * Tells whether the same work costs more in B than in A, and where. The verdict for a gauge is
 * never "slower" or "faster", because a heap does not follow the load as CPU time does.
 */
export function compareAggregates(sides: ComparedAggregates, options: FindingOptions): Finding {
  if (totalOf(sides.a) === 0 || totalOf(sides.b) === 0) return NO_SAMPLES;
  const attribution = attribute(sides.tree, [...sides.a, ...sides.b], options, sides.a);
  return findingOf(measure(attribution, sides, options.totalChange), sides, options);
}

export function tooEarly({ measuredMs, hasPredecessorEnded }: TooEarly): Finding {
  const minutes = Math.max(0, Math.floor(Math.min(measuredMs, MIN_SIDE_MS - 1) / 60_000));
  return withSummary({
    ...NOTHING_MEASURED,
    verdict: "too_early",
    headline: `Too early to tell: ${minutes} of ${MIN_SIDE_MS / 60_000} minutes.`,
    detail: hasPredecessorEnded ? "The previous version has no more, so waiting will not help." : "",
  });
}

export function findingOf(
  measurement: Measurement,
  sides: ComparedAggregates,
  options: FindingOptions,
): Finding {
  const { tests, steadyLoad, isSideBySide } = measurement;
  const { details, ...outcome } = sides.isGauge
    ? describeGauge(measurement, sides, options)
    : isLockTime(options.profileTypeId)
      ? describeLocks(measurement, options)
      : describeWork(measurement, options);
  const commitsUrl = commitsUrlOf(options.builds);
  const finding = {
    ...NOTHING_MEASURED,
    ...visibleChanges(tests),
    loadChange: tests.unchanged.load / steadyLoad - 1,
    isSideBySide,
    ...(commitsUrl && { commitsUrl }),
    ...outcome,
  };
  const isPython = sides.tree.files.some((file) => file.endsWith(".py"));
  return summarize(finding, { ...options, isGauge: sides.isGauge }, { ...details, isPython });
}

type Outcome = Partial<Finding> & Pick<Finding, "verdict"> & { readonly details: Details };

/**
 * Without a leak, the change of a gauge is simply that of its mean per instance. See
 * docs/concepts/charts.md#gauges.
 */
export function leakVerdict(
  leak: FindingCause | undefined,
  totalChange: number,
): Pick<Finding, "verdict" | "causes" | "loadChange"> & ChangeEstimate {
  if (leak) return { verdict: "leak", causes: [leak], loadChange: 0, ...estimateOf(leak) };
  // A smaller heap is not reported, because the processes of a release are still young.
  const verdict = totalChange < MIN_LEAK_GROWTH ? "unchanged" : "changed";
  return { verdict, causes: [], loadChange: 0, ...pointEstimate(totalChange) };
}

function describeGauge(
  { attribution }: Measurement,
  sides: ComparedAggregates,
  options: FindingOptions,
): Outcome {
  const leak = findLeak(attribution, sides);
  const details = leak ? { leak } : { oldLeak: findOldLeak(attribution, sides) };
  const outcome = { ...leakVerdict(leak?.cause, options.totalChange), details };
  return !leak && blindSpotOf(options.profileTypeId) ? { ...outcome, verdict: "unclear" } : outcome;
}

/** Waiting for locks is not corrected for load, because it doesn't grow in proportion to it. */
function describeLocks(measurement: Measurement, { level, totalChange }: FindingOptions): Outcome {
  const { costCenters, estimate } = evaluateLocks(measurement, level);
  if (costCenters.length === 0)
    return { verdict: "unchanged", ...pointEstimate(totalChange), loadChange: 0, details: {} };
  const named = new Causes(measurement);
  const causes = costCenters
    .slice(0, MAX_CAUSES)
    .map((costCenter) => ({ ...named.of(costCenter)[0]!, ...estimate([costCenter]) }));
  return { verdict: "slower", ...estimate(costCenters), causes, loadChange: 0, details: {} };
}

function describeWork(measurement: Measurement, options: FindingOptions): Outcome {
  const evaluation = discountWaits(
    measurement,
    evaluate(measurement, options.totalChange),
    options.profileTypeId,
  );
  const outcome = describeEvaluation(measurement, evaluation);
  const nameProblem = findNameProblem(measurement, evaluation.verdict);
  // With a new version of the language runtime, code may only seem faster because all other code
  // has become slower.
  const isDoubtedFall = evaluation.verdict === "faster" && runtimeChangeOf(options.builds) !== undefined;
  if (nameProblem || isDoubtedFall) {
    const doubt = nameProblem ?? { type: "slower_rest" as const, name: outcome.causes[0]!.functionName };
    return {
      verdict: "unclear",
      ...noiseEstimate(measurement.tests, evaluation.counted),
      details: { doubt },
    };
  }
  const collector = testCollector(measurement, options.profileTypeId);
  if (!collector) return outcome;
  if (evaluation.verdict !== "slower")
    return { verdict: "slower", ...estimateOf(collector), causes: [collector], details: {} };
  const causes =
    collector.changeLow > outcome.changeLow ? [collector, ...outcome.causes] : [...outcome.causes, collector];
  const plus = (key: keyof ChangeEstimate): number => outcome[key] + collector[key];
  return {
    ...outcome,
    causes,
    change: plus("change"),
    changeLow: plus("changeLow"),
    changeHigh: plus("changeHigh"),
  };
}

function describeEvaluation(
  measurement: Measurement,
  { verdict, causes, counted, busierName, mayBeTraffic, doubt }: Evaluation,
): Outcome & ChangeEstimate & Pick<Finding, "causes"> {
  const { tests } = measurement;
  const named = new Causes(measurement);
  const isCodeChange = verdict === "slower" || verdict === "faster";
  return {
    verdict:
      verdict === "mix" || verdict === "uneven" ? "changed" : verdict === "moved" ? "unchanged" : verdict,
    ...(causes.length > 0 ? estimateOf(testTogether(tests, counted)) : noiseEstimate(tests, counted)),
    causes: causes
      .slice(0, MAX_CAUSES)
      .flatMap((costCenter) => (isCodeChange ? named.of(costCenter) : named.whole(costCenter)))
      .slice(0, MAX_CAUSES),
    relatedName: busierName ?? "",
    ...(mayBeTraffic && { mayBeTraffic }),
    details: {
      doubt: doubt && { type: doubt.type, name: named.whole(doubt.costCenter).functionName },
    },
  };
}

/**
 * Estimates the change if no function stands out. The confidence interval is as wide as that of the
 * least certain test, because that code could hide the largest change.
 */
function noiseEstimate(tests: CostCenterTests, counted: readonly TestedCostCenter[]): ChangeEstimate {
  const together = testTogether(tests, counted);
  const widest = largest([together, ...tests.costCenters], (test) => test.changeHigh - test.changeLow)!;
  const { change } = together;
  return {
    change,
    changeLow: change + widest.changeLow - widest.change,
    changeHigh: change + widest.changeHigh - widest.change,
  };
}

function visibleChanges(
  tests: CostCenterTests,
): Pick<Finding, "smallestVisibleChange" | "smallestVisibleChangeInLargest"> {
  const { layout, unchanged, costCenters, minZ } = tests;
  const onePercent = mapSides(unchanged, (values) => values.map((value) => value / 100));
  const inSmall = Math.max(MIN_CHANGE, testShare(layout, onePercent, unchanged).changeAt(minZ));
  const inLargest = largest(costCenters, ({ column }) => sum(column.a))?.changeAt(minZ) ?? 0;
  return { smallestVisibleChange: inSmall, smallestVisibleChangeInLargest: Math.max(inSmall, inLargest) };
}
