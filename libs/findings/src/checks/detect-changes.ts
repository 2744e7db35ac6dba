/*
 * Joins what the totals show with what the checks (comparisons of samples) have found. Every
 * release is checked, whether or not the totals moved. So is every step (lasting change) of the
 * totals that no release explains, and every change point that a scan of the profiles has found.
 * The latest release is also checked for drift: cost that has built up over several releases.
 */
import { isWaiting } from "@hearth/analysis";
import { largest, mean } from "@hearth/analysis/statistics";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { type TooEarly, tooEarly } from "../regressions/compare-aggregates.ts";
import type { CheckedFinding, ChangeEvent, MeasuredPeriod, Release } from "../changes/change-report.ts";
import { MAX_ROLLOUT_MS, type Rollout, startToleranceMs, type VersionPeriod } from "../changes/releases.ts";
import { lengthOf, longestPauseMs, type TimeSpan } from "../sides/profiled-time.ts";
import { MIN_SHARE_SHIFT, MIN_SIDE_MS } from "../thresholds.ts";
import { planRelease, planStep, rolloutStagesOf, type StepChange } from "./plan-comparisons.ts";
import { isCodeChange, isRegression, isUndecided } from "../verdicts.ts";
import type { CheckPlanner, ComparisonPlan } from "./check-planner.ts";
import {
  type ChangePoint,
  findingOf,
  type FinishedComparison,
  type ReleaseHistory,
  type Regression,
} from "./check.ts";
import { type DriftOptions, type DriftPlan, planDrift } from "./drift.ts";
import { endOfRegression } from "./follow-regression.ts";
import { planScans, type ScanIntervals } from "./scans.ts";
import { countIn, levelsIn, type ServiceHistory } from "./service-history.ts";

export interface WorkloadChanges {
  /** The lasting changes, in no particular order. */
  readonly events: readonly ChangeEvent[];
  readonly releases: readonly Release[];
  /** When a release last took over more of the work, or 0. */
  readonly latestRolloutMs: number;
  /** The regressions and the release history that replace the service's stored ones. */
  readonly regressions: readonly (Regression | ReleaseHistory)[];
}

/** A release or a step change that may be a regression, and what is known about it. */
interface Candidate {
  readonly timeMs: number;
  readonly rollout?: Rollout;
  readonly check?: FinishedComparison | undefined;
  readonly finding?: CheckedFinding | undefined;
  /** The step changes of the totals that belong to it. */
  readonly steps: ChangeEvent[];
}

/** `lastSeenMs` is rounded to this, so that a regression's record rarely changes. */
const SEEN_PRECISION_MS = 15 * MINUTE_MS;

/**
 * Detects the changes of one workload (a service, or a part of it such as one namespace) in one
 * profile type, and adds the checks that are due to `planner`.
 *
 * @param totals - the lasting changes of the totals, oldest first.
 */
export function detectWorkloadChanges(
  planner: CheckPlanner,
  totals: readonly ChangeEvent[],
  options: ScanIntervals & DriftOptions,
): WorkloadChanges {
  const { history } = planner;
  const isScanned = history.checks !== "releases";
  const changePoints = isScanned ? planScans(planner, options) : new Map<string, ChangePoint[]>();
  const rollouts = [...continuedRollouts(planner), ...history.rollouts];
  const stageStartsMs = rollouts.flatMap((rollout) => rolloutStagesOf(history, rollout));
  // When a version gains or loses a region, its proportions change. That belongs to the release.
  const isAtRolloutStage = ({ timeMs }: ChangePoint): boolean =>
    stageStartsMs.some((startMs) => Math.abs(timeMs - startMs) < planner.toleranceMs);
  if (!history.isGauge)
    for (const [version, own] of changePoints)
      changePoints.set(
        version,
        own.filter((point) => !isAtRolloutStage(point)),
      );
  const released = rollouts.map((rollout): Candidate => {
    const plan = planRelease(history, rollout, (version) =>
      history.isGauge ? [] : (changePoints.get(version) ?? []),
    );
    return { timeMs: rollout.release.timeMs, rollout, ...evaluate(planner, plan), steps: [] };
  });
  const unexplained: ChangeEvent[] = [];
  for (const step of totals)
    (released.findLast(({ rollout }) => explains(history, rollout!, step))?.steps ?? unexplained).push(step);
  const stepped = isScanned
    ? stepCandidates(planner, changePoints, unexplained).sort((a, b) => a.timeMs - b.timeMs)
    : [];
  const drift = driftOf(planner, released, stepped, options);
  const drifted: Candidate[] = drift.plan
    ? [{ timeMs: drift.plan.timeMs, ...evaluate(planner, drift.plan), steps: [] }]
    : [];
  const candidates = [...released, ...stepped, ...drifted];
  const checks = candidates.flatMap(({ check }) => check ?? []);
  const regressions = earlierRegressions(planner, candidates, checks).filter(
    (known) => !isSuperseded(known, drift, drifted[0]?.check),
  );
  // Drift has no moment of its own in the totals, so its event comes from its record.
  const events = regressions
    .filter(({ check }) => check.drift && check.b.end <= history.endMs)
    .map((known) => regressionEvent(history, { timeMs: known.timeMs, steps: [] }, known));
  for (const candidate of candidates) {
    const { check, finding, steps } = candidate;
    const isReturn = candidate.rollout !== undefined && isRollback(planner, candidate.rollout);
    if (check && isRegression(finding) && !isReturn && isNewRegression(check, regressions)) {
      const regression = follow(planner, check, checks);
      regressions.push(regression);
      events.push(regressionEvent(history, candidate, regression));
      continue;
    }
    // The further growth of a known leak is no event of its own.
    if (!candidate.rollout && finding?.verdict === "leak" && check?.b.version !== undefined) continue;
    const isRecovery = ({ totalChange, before, after }: ChangeEvent): boolean =>
      totalChange < 0 &&
      regressions.some(
        ({ endMs }) =>
          endMs > before.endMs - planner.toleranceMs && endMs < after.startMs + planner.toleranceMs,
      );
    for (const step of steps) {
      const isOver = step.isOver || isRecovery(step) || (isReturn && isRegression(finding));
      events.push({
        ...step,
        ...(candidate.rollout && { coincidingRelease: candidate.rollout.release }),
        ...(finding && { finding }),
        isOver,
      });
    }
  }
  const releases = released.map(({ rollout, check, finding }) => ({
    ...releaseOf(rollout!, check),
    ...(finding && { finding }),
  }));
  const kept = [...regressions, ...retracted(planner, candidates, regressions)];
  const latestRolloutMs = Math.max(0, ...stageStartsMs);
  return {
    events,
    releases,
    latestRolloutMs,
    regressions: drift.releaseHistory ? [...kept, drift.releaseHistory] : kept,
  };
}

/**
 * Finds rollouts that began before the examined time range (`history.grid`) and spread within it,
 * as after a long canary.
 */
function continuedRollouts({ history, records }: CheckPlanner): Rollout[] {
  const early = history.periods.filter(
    (period) => !history.rollouts.some((rollout) => rollout.period === period),
  );
  const releases = knownReleases(records).filter(({ timeMs }) => timeMs < history.grid.startMs + MIN_SIDE_MS);
  return early.flatMap((period) => {
    const release = largest(
      releases.filter(({ version }) => version === period.version),
      ({ timeMs }) => timeMs,
    );
    const previous = early.find(({ version }) => version === release?.previousVersion);
    const rollout = release && previous && { release, period, previous, settledMs: period.startMs };
    return rollout && rolloutStagesOf(history, rollout).length > 1 ? rollout : [];
  });
}

function knownReleases(records: CheckPlanner["records"]): Release[] {
  return records.flatMap((record) => (record.type === "release" && record.release) || []);
}

/**
 * Names the compared version as the previous one. A version that was skipped in between may have
 * the regression too, so a rollback to it might not help.
 */
function releaseOf({ release }: Rollout, check: FinishedComparison | undefined): Release {
  return { ...release, previousVersion: check?.a.version ?? release.previousVersion };
}

function driftOf(
  planner: CheckPlanner,
  released: readonly Candidate[],
  stepped: readonly Candidate[],
  options: DriftOptions,
): DriftPlan {
  const { isGauge, profileTypeId } = planner.history;
  if (isGauge || isWaiting(profileTypeId))
    return { plan: undefined, releaseHistory: undefined, acceptedMs: 0 };
  const drift = planDrift(
    planner,
    released.flatMap(({ check }) => check ?? []),
    options,
  );
  if ([...released, ...stepped].every(({ finding }) => finding)) return drift;
  // A change that has yet to be checked may explain the difference.
  return {
    ...drift,
    plan: undefined,
    releaseHistory: planner.records.find((record) => record.type === "lineage"),
  };
}

/** Known drift is dropped if it was accepted, or if drift from another baseline includes it. */
function isSuperseded(
  { check, timeMs }: Regression,
  { acceptedMs }: DriftPlan,
  current: FinishedComparison | undefined,
): boolean {
  const isIncluded = current !== undefined && isRegression(current.finding) && check.b.end > current.a.end;
  return check.type === "drift" && (timeMs <= acceptedMs || isIncluded);
}

function evaluate(
  planner: CheckPlanner,
  plan: ComparisonPlan | TooEarly,
): Pick<Candidate, "check" | "finding"> {
  if ("measuredMs" in plan) return { finding: tooEarly(plan) };
  const check = planner.compare(plan);
  return { check, finding: check && findingOf(check) };
}

function explains(history: ServiceHistory, rollout: Rollout, step: ChangeEvent): boolean {
  const { period } = rollout;
  const isLate = period.startMs >= step.timeMs + startToleranceMs(history.grid.stepMs);
  if (isLate || period.endMs <= step.after.startMs) return false;
  const arrives = rolloutStagesOf(history, rollout).some(
    (startMs) => Math.abs(startMs - step.timeMs) <= 2 * history.grid.stepMs,
  );
  return arrives || shareShift(history, period, step) >= MIN_SHARE_SHIFT;
}

/** Only the end of the baseline counts, because a version that arrived earlier ran without the step. */
function shareShift(history: ServiceHistory, period: VersionPeriod, { before, after }: ChangeEvent): number {
  const lastMs = startToleranceMs(Math.max(history.grid.stepMs, history.usage.intervalMs));
  const end = { ...before, startMs: Math.max(before.startMs, before.endMs - lastMs) };
  return shareIn(history, period, after) - shareIn(history, period, end);
}

function shareIn(
  history: ServiceHistory,
  period: VersionPeriod,
  { startMs: start, endMs: end }: MeasuredPeriod,
): number {
  const span = { start: Math.max(start, period.startMs), end: Math.min(end, period.endMs) };
  return countIn(history, period.usage, span) / countIn(history, history.usage, { start, end }) || 0;
}

/**
 * Checks the steps. Stored checks come first, so that a step is compared over the same two periods
 * in every request.
 */
function stepCandidates(
  planner: CheckPlanner,
  changePoints: ReadonlyMap<string, readonly ChangePoint[]>,
  totals: readonly ChangeEvent[],
): Candidate[] {
  const { history, toleranceMs } = planner;
  const found: { step: StepChange; steps: ChangeEvent[] }[] = [];
  const add = (step: StepChange): ChangeEvent[] => {
    const known = found.find(
      (each) =>
        step.beforeEndMs < each.step.afterStartMs + toleranceMs &&
        step.afterStartMs > each.step.beforeEndMs - toleranceMs,
    );
    if (known) return known.steps;
    found.push({ step, steps: [] });
    return found.at(-1)!.steps;
  };
  const isInView = ({ beforeEndMs, afterStartMs }: StepChange): boolean =>
    beforeEndMs > history.grid.startMs && afterStartMs < history.endMs;
  const kept = planner.records
    .filter((record) => "finding" in record)
    .filter(({ type, finding }) => type === "step" && isCodeChange(finding))
    .map(({ timeMs, a, b }) => ({
      timeMs,
      ...(lengthOf(a) < MIN_SIDE_MS && { beforeStartMs: a.start }),
      beforeEndMs: a.end,
      afterStartMs: b.start,
      version: b.version,
    }));
  const scanned = [...changePoints].flatMap(([version, own]) => own.map((point) => ({ ...point, version })));
  for (const step of [...kept, ...scanned].filter(isInView)) add(step);
  for (const event of totals) {
    const { timeMs, before, after } = event;
    add({
      timeMs,
      beforeEndMs: before.endMs,
      afterStartMs: after.startMs,
      version: steadyVersion(history, event),
    }).push(event);
  }
  return found.map(({ step, steps }) => {
    const others = (step.version === undefined ? [] : (changePoints.get(step.version) ?? [])).filter(
      ({ timeMs }) => Math.abs(timeMs - step.timeMs) > toleranceMs,
    );
    return { timeMs: step.timeMs, ...evaluate(planner, planStep(history, step, others)), steps };
  });
}

/**
 * Returns the version that sent the most profiles around a step, unless the versions' shares
 * changed.
 */
function steadyVersion(history: ServiceHistory, step: ChangeEvent): string | undefined {
  if (history.periods.some((period) => Math.abs(shareShift(history, period, step)) >= MIN_SHARE_SHIFT))
    return undefined;
  const shares = history.periods.map((period) => shareIn(history, period, step.after));
  return history.periods[shares.indexOf(Math.max(...shares))]?.version;
}

/** Tells whether a release returns to a version that is older than the one that it replaces. */
function isRollback({ history, records }: CheckPlanner, { period, previous }: Rollout): boolean {
  const releases = knownReleases(records);
  const firstSeenMs = (version: string): number =>
    Math.min(
      history.periods.find((each) => each.version === version)?.startMs ?? Infinity,
      ...releases.filter((each) => each.version === version).map(({ timeMs }) => timeMs),
      ...releases.filter((each) => each.previousVersion === version).map(({ timeMs }) => timeMs - 1),
    );
  return firstSeenMs(period.version) < Math.min(firstSeenMs(previous.version), period.startMs - MINUTE_MS);
}

/**
 * Tells whether a step's finding is a regression of its own. It isn't if it only reflects a shift
 * of traffic between versions, or the further growth of a known leak.
 */
function isNewRegression(
  { type, b, finding, timeMs }: FinishedComparison,
  known: readonly Regression[],
): boolean {
  if (type === "release") return true;
  if (b.version === undefined) return false;
  return !known.some(
    ({ check, endMs }) =>
      check.finding.verdict === "leak" &&
      check.timeMs < b.end &&
      (endMs === 0 || endMs > timeMs) &&
      check.finding.causes[0]?.functionName === finding.causes[0]?.functionName,
  );
}

function follow(
  planner: CheckPlanner,
  check: FinishedComparison,
  checks: readonly FinishedComparison[],
): Regression {
  const { key, timeMs } =
    knownRegressions(planner).find((known) => planner.hasSameKey(known, check)) ?? check;
  const lastSeenMs = Math.floor(planner.history.usage.lastMs / SEEN_PRECISION_MS) * SEEN_PRECISION_MS;
  const endMs = endOfRegression(planner, check, checks);
  const pauseMs = endMs ? 0 : longestPauseMs(planner.history, planner.history.usage);
  return {
    type: "regression",
    key,
    timeMs,
    check,
    endMs,
    lastSeenMs: endMs || lastSeenMs,
    ...(pauseMs > 0 && { pauseMs }),
  };
}

function knownRegressions({ records }: CheckPlanner): Regression[] {
  return records.filter((record) => record.type === "regression");
}

/** Updates the known regressions that no candidate covers, mainly those from before the grid. */
function earlierRegressions(
  planner: CheckPlanner,
  candidates: readonly Candidate[],
  checks: readonly FinishedComparison[],
): Regression[] {
  const { history } = planner;
  return knownRegressions(planner)
    .filter((known) => !checks.some((check) => planner.hasSameKey(check, known) && overrules(check, known)))
    .flatMap((known) => {
      if (
        known.check.b.end > history.endMs ||
        (known.endMs > 0 && known.endMs < history.grid.startMs + HOUR_MS)
      )
        return known;
      const isInView =
        known.timeMs > history.grid.startMs + MAX_ROLLOUT_MS && known.check.a.end > history.usage.firstMs;
      const isCandidate = candidates.some(
        ({ timeMs }) => Math.abs(timeMs - known.timeMs) < planner.toleranceMs,
      );
      // Profiles that arrived late have shown that there was no release at this time.
      if (known.check.type === "release" && isInView && !isCandidate) return [];
      // We ask for the check again, because its stored result is missing if the setting for own
      // code (which functions count as the service's own) has changed.
      const { finding: _, ...plan } = known.check;
      const again = isCandidate
        ? undefined
        : planner.compare({ ...plan, ...known.check.planned, isComplete: true });
      const check = again && overrules(again, known) ? again : known.check;
      if (isRegression(check.finding)) return follow(planner, check, checks);
      return { ...known, endMs: known.endMs || history.endMs };
    });
}

/** "Cannot tell" never ends a regression, unless the regression was found in incomplete data. */
function overrules({ finding }: FinishedComparison, { check }: Regression): boolean {
  return !isUndecided(finding) || check.isIncomplete === true;
}

/** Ends the regressions that a later check has not confirmed, so that their alerts resolve. */
function retracted(
  planner: CheckPlanner,
  candidates: readonly Candidate[],
  current: readonly Regression[],
): Regression[] {
  return knownRegressions(planner)
    .filter((known) => candidates.some(({ check }) => check && planner.hasSameKey(check, known)))
    .filter((known) => !current.some((regression) => planner.hasSameKey(regression, known)))
    .map((known) => ({ ...known, endMs: known.endMs || planner.history.endMs }));
}

function regressionEvent(
  history: ServiceHistory,
  { timeMs, rollout, steps }: Candidate,
  { check, endMs }: Regression,
): ChangeEvent {
  const { a, b, finding } = check;
  const earlier = finding.isSideBySide
    ? { start: b.start - Math.max(lengthOf(b), HOUR_MS), end: b.start }
    : a;
  const before = steps[0]?.before ?? periodOf(history, earlier);
  const after = steps.at(-1)?.after ?? periodOf(history, b);
  const coincidingRelease = steps[0]?.coincidingRelease;
  const release = rollout ? releaseOf(rollout, check) : check.release;
  return {
    type: finding.verdict === "leak" ? "leak" : "step",
    timeMs,
    totalChange: before.level > 0 && after.level > 0 ? after.level / before.level - 1 : 0,
    before,
    after,
    ...(release ? { release } : coincidingRelease && { coincidingRelease }),
    isOver: endMs > 0,
    finding: findingOf(check),
  };
}

function periodOf(history: ServiceHistory, { start, end }: TimeSpan): MeasuredPeriod {
  const level = mean(levelsIn(history, { start, end })) || 0;
  return { startMs: Math.min(Math.max(start, history.usage.firstMs), end), endMs: end, level };
}
