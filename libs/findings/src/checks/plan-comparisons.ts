import { MIN_SIDE_MS, type TooEarly } from "../regressions/compare-cells.ts";
import type { Rollout, Run } from "../changes/releases.ts";
import type { ComparisonPlan } from "./check-book.ts";
import { type Cut, lengthOf, type Side } from "./check.ts";
import {
  earliestMs,
  HOUR_MS,
  MINUTE_MS,
  recordedMs,
  type ServiceHistory,
  sideOf,
  type TimeSpan,
  usageOf,
} from "./service-history.ts";

/** A change that came without a release. Its transition lies between the two sides. */
export interface Step extends Omit<Cut, "isRise"> {
  /** The version that ran on both sides. It is absent if the mix of versions changed. */
  readonly version: string | undefined;
}

const SIDE_MS = HOUR_MS;
/** A slow leak takes hours to show. */
const GAUGE_SIDE_MS = 4 * HOUR_MS;
/** If a finished rollout took less than this, the times before and after it have more profiles. */
const BRIEF_OVERLAP_MS = 30 * MINUTE_MS;
/** A rollout that took no longer than this is treated as instant. */
const MAX_INSTANT_MS = 2 * MINUTE_MS;

/**
 * Plans the comparison of a release with its predecessor.
 *
 * @param cutsOf - returns the times at which a version's proportions changed by themselves.
 */
export function planRelease(
  history: ServiceHistory,
  rollout: Rollout,
  cutsOf: (version: string) => readonly Cut[],
): ComparisonPlan | TooEarly {
  const { release, run } = rollout;
  const baseline = baselineOf(history, rollout);
  const topic = {
    type: "release" as const,
    key: JSON.stringify(["release", run.version]),
    timeMs: release.timeMs,
    release,
  };
  // A fall soon after a release is usually the end of its warm-up, so it does not end side B.
  const breaksMs = [...cutsOf(baseline.version), ...cutsOf(run.version).filter(({ isRise }) => isRise)].map(
    ({ timeMs }) => timeMs,
  );
  const comparedFrom = (start: number) =>
    beforeAndAfter(history, {
      before: {
        version: baseline.version,
        start: earliestMs(history, baseline),
        end: Math.min(baseline.endMs, run.startMs),
      },
      after: { version: run.version, start, end: run.endMs },
      isOver: !run.isCurrent,
      breaksMs,
    });
  const isReplaced = !baseline.isCurrent && baseline.endMs < run.endMs;
  // During a rollout, the new version runs on few instances, which would look like less traffic.
  const isGradual = isReplaced && !history.isGauge && baseline.endMs - run.startMs > MAX_INSTANT_MS;
  const settled = isGradual ? comparedFrom(baseline.endMs) : undefined;
  const sequential = settled && "a" in settled ? settled : comparedFrom(run.startMs);
  const together = {
    start: run.startMs,
    end: Math.min(run.startMs + SIDE_MS, run.endMs, baseline.endMs, history.endMs),
  };
  const overlapMs = recordedMs(history, [run.usage, baseline.usage], together);
  const isBrief = isReplaced && overlapMs < BRIEF_OVERLAP_MS && "a" in sequential;
  // A young heap says little when it is set against an old one at the same time.
  if (history.isGauge || overlapMs < MIN_SIDE_MS || isBrief) {
    if ("a" in sequential) return { ...topic, ...sequential };
    const baselineMs = recordedMs(history, [baseline.usage], {
      start: earliestMs(history, baseline),
      end: baseline.endMs,
    });
    if (!baseline.isCurrent && baselineMs < MIN_SIDE_MS)
      return { measuredMs: baselineMs, hasPredecessorEnded: true };
    // Whichever way of comparing has enough profiles first will end the wait.
    return { measuredMs: Math.max(sequential.measuredMs, history.isGauge ? 0 : overlapMs) };
  }
  return {
    ...topic,
    a: sideOf(history, baseline.version, together),
    b: sideOf(history, run.version, together),
    isComplete: lengthOf(together) >= SIDE_MS || !run.isCurrent || !baseline.isCurrent,
  };
}

/** Plans the comparison of the times before and after a step, within one version if possible. */
export function planStep(
  history: ServiceHistory,
  step: Step,
  cuts: readonly Cut[],
): ComparisonPlan | TooEarly {
  const { version, timeMs } = step;
  const run = history.runs.findLast((each) => each.version === version && each.startMs <= timeMs);
  const start = step.beforeStartMs ?? earliestMs(history, run ?? history.runs[0]!);
  const sides = beforeAndAfter(history, {
    before: { version, start, end: step.beforeEndMs },
    after: { version, start: step.afterStartMs, end: run?.endMs ?? history.usage.lastMs + 1 },
    isOver: run?.isCurrent === false,
    mayStartShort: step.beforeStartMs !== undefined,
    breaksMs: cuts.map((cut) => cut.timeMs),
  });
  return "a" in sides ? { type: "step", key: "step", timeMs, ...sides } : sides;
}

/** Selects a version's profiles from `start` on, for as long as one side may be. */
export function sideFrom(
  history: ServiceHistory,
  version: string | undefined,
  { start, end }: TimeSpan,
): Side {
  return sideOf(history, version, { start, end: Math.min(end, start + fullLengthMs(history)) });
}

export function measuredMsOf(history: ServiceHistory, side: Side): number {
  const usage = usageOf(history, side.version);
  return usage ? recordedMs(history, [usage], side) : 0;
}

export function fullLengthMs({ isGauge }: ServiceHistory): number {
  return isGauge ? GAUGE_SIDE_MS : SIDE_MS;
}

interface Surroundings {
  /** The longest spans that the sides may have. */
  readonly before: TimeSpan & { readonly version: string | undefined };
  readonly after: TimeSpan & { readonly version: string | undefined };
  /** Whether `after` cannot grow any more. */
  readonly isOver: boolean;
  /** Whether side A may be shorter than a side normally must be. */
  readonly mayStartShort?: boolean;
  readonly breaksMs: readonly number[];
}

function beforeAndAfter(
  history: ServiceHistory,
  { before, after, isOver, mayStartShort, breaksMs }: Surroundings,
): Pick<ComparisonPlan, "a" | "b" | "isComplete" | "breaksMs"> | TooEarly {
  const end = Math.min(after.end, ...breaksMs.filter((timeMs) => timeMs >= after.start + MIN_SIDE_MS));
  const b = sideFrom(history, after.version, { start: after.start, end });
  // Side A is at least as long as B, so that the same slow growth shows on both.
  const start = Math.max(
    before.start,
    before.end - Math.max(SIDE_MS, lengthOf(b)),
    ...breaksMs.filter((timeMs) => timeMs <= before.end - MIN_SIDE_MS),
  );
  const a = sideOf(history, before.version, { start, end: before.end });
  const measuredMs = Math.min(mayStartShort ? Infinity : measuredMsOf(history, a), measuredMsOf(history, b));
  if (measuredMs < MIN_SIDE_MS) return { measuredMs };
  return { a, b, isComplete: isOver || end < after.end || lengthOf(b) >= fullLengthMs(history), breaksMs };
}

/**
 * Returns the run to compare a release with. Predecessors that were replaced before they could be
 * judged are skipped, because a regression would otherwise slip in with them.
 */
function baselineOf(history: ServiceHistory, { run, previous }: Rollout): Run {
  let baseline = previous;
  while (!baseline.isCurrent && baseline.endMs - earliestMs(history, baseline) < MIN_SIDE_MS) {
    const earlier = history.rollouts.find((rollout) => rollout.run === baseline)?.previous;
    if (!earlier || earlier.version === run.version) break;
    baseline = earlier;
  }
  return baseline;
}
