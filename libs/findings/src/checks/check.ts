/*
 * The totals of profiles are cheap to read, but only their samples can tell whether usage rose
 * because of new code or more traffic. A check is one read of samples. A planner derives the checks
 * from the totals, and the findings service runs them and keeps the results, so that the next plan
 * asks only for those that are missing or out of date.
 */
import { type Drift, type Finding, withDetail, withPlace, withSummary } from "../regressions/finding.ts";
import type { CheckedFinding, ComparedSelection, Release } from "../changes/change-report.ts";
import type { WorkloadId } from "../changes/workloads.ts";
import type { ChangeExplanation } from "../explanation.ts";
import { describeCohort } from "../sides/choose-sides.ts";
import type { Cohort } from "../sides/cohorts.ts";
import type { Sides } from "../regressions/row-table.ts";
import { asWord, isRegression } from "../verdicts.ts";

/** Identifies a check or a regression among those of one service and profile type. */
export interface RecordKey {
  readonly key: string;
  /** When the change happened. Two plans may differ by a few minutes on this. */
  readonly timeMs: number;
  /** The workload. The field has this name because stored records use it. */
  readonly program?: WorkloadId;
}

/** One of the two selections of profiles that are compared. Side A is the older one. */
export interface Side extends ComparedSelection {
  /** The version that the side selects. It is absent if the side selects all versions. */
  readonly version?: string;
  /** How many profiles the plan expected. If there are more later, they have arrived late. */
  readonly profileCount: number;
}

/**
 * Compares two selections:
 * - `release`: a version with its predecessor.
 * - `step`: the times before and after a change that came without a release.
 * - `recovery`: the time before a regression with a later time, to see whether it still lasts.
 * - `drift`: the latest version with one that is several releases older.
 */
export interface Comparison extends RecordKey {
  readonly type: "release" | "step" | "recovery" | "drift";
  readonly a: Side;
  readonly b: Side;
  /** Whether side B has its full length, or cannot grow any more. */
  readonly isComplete?: boolean;
  /** The times of other changes, which the sides should not span. */
  readonly breaksMs?: readonly number[];
  /** The release under test. A finished step gets one too, if it came with new instances. */
  readonly release?: Release;
  /** For a step, whether its version ran alone. Otherwise, new instances belong to a rollout. */
  readonly isSoleVersion?: boolean;
  /** The versions between those of the sides, which ran too briefly to be evaluated. */
  readonly skippedVersions?: readonly string[];
  readonly drift?: Drift;
  /** The previous result, which remains valid if this comparison is inconclusive. */
  readonly earlier?: Result;
}

/** A finding, and what was compared for it. */
export interface Result extends Sides<ComparedSelection> {
  /** The instances that were compared. The field has this name because stored records use it. */
  readonly pool?: Cohort | undefined;
  /** Whether further cohorts have a regression too. */
  readonly isWidespread?: boolean | undefined;
  readonly finding: Finding;
}

/** Searches one version's profiles for times at which a function changed. */
export interface Scan extends RecordKey {
  readonly type: "scan";
  readonly side: Side;
  /** Earlier scans have covered the time from here to `side`. */
  readonly coveredFromMs: number;
  /** Before the scan has run, these are the change points that earlier scans found. */
  readonly cuts: readonly ChangePoint[];
  /** Whether some profiles or names could not be read, so that the scan will be repeated. */
  readonly isIncomplete?: true | undefined;
}

/** A time at which the code's proportions changed. */
export interface ChangePoint {
  readonly timeMs: number;
  readonly beforeEndMs: number;
  readonly afterStartMs: number;
  readonly isRise: boolean;
  /** Set for a leak that was growing from the start. Side A is then only its first minutes. */
  readonly beforeStartMs?: number;
}

export type RegressionCheck = Comparison | Scan;

/** Finds the code that has the rise of an anomaly, from its baseline (A) to its level (B). */
export interface AnomalyCheck extends RecordKey, Sides<ComparedSelection> {
  readonly type: "anomaly";
  /** Whether side A consists of other instances, because those of side B are new. */
  readonly isAgainstPeers: boolean;
}

export type AnomalyCode = Pick<ChangeExplanation, "callPath" | "line">;

/** It stays in memory, because it is cheap to repeat and soon out of date. */
export interface FinishedAnomalyCheck extends AnomalyCheck, AnomalyCode {
  /** Whether some profiles or names could not be read, so that it will be repeated. */
  readonly isIncomplete?: true | undefined;
}

/** Its sides are the ones that were compared, which can be narrower than the planned ones. */
export interface FinishedComparison extends Comparison, Omit<Result, "a" | "b"> {
  readonly planned: Sides<Side>;
  /** A hash of the prefixes that defined the user's own code at the time (see `ownCodeHash`). */
  readonly ownCode?: string;
  /** Identifies the debug information that it used. */
  readonly symbols?: string | undefined;
  /** Whether some profiles or names could not be read, so that it will be repeated. */
  readonly isIncomplete?: true | undefined;
}

/** A slowdown or a leak. It is kept, because it may last longer than the time that a plan sees. */
export interface Regression extends RecordKey {
  readonly type: "regression";
  readonly check: FinishedComparison;
  /** When a rollback or a fix ended it, or 0. */
  readonly endMs: number;
  /** The service is known to have run until this time. */
  readonly lastSeenMs: number;
  /** The longest recent pause of the service, if it had one. A scheduled job returns after it. */
  readonly pauseMs?: number;
}

/** A release, as needed to search for drift (cost that builds up over several releases). */
export interface PastRelease {
  /** The last profiles of the version that the release replaced. */
  readonly a: Side;
  readonly version: string;
  readonly timeMs: number;
  /** The number of releases since the previous entry, including this one. */
  readonly count: number;
  /** Whether the search for drift starts anew after this release. */
  readonly isBreak: boolean;
}

/** Some of a service's releases, oldest first. It is stored for as long as a regression is. */
export interface ReleaseHistory extends RecordKey {
  readonly type: "lineage";
  readonly links: readonly PastRelease[];
}

/** These records are kept from one plan to the next. */
export type CheckRecord = FinishedComparison | Scan | Regression | ReleaseHistory | FinishedAnomalyCheck;

export interface ServiceAndType {
  readonly serviceName: string;
  readonly profileTypeId: string;
}

export interface DueCheck<Check = RegressionCheck | AnomalyCheck> extends ServiceAndType {
  readonly check: Check;
  /** Whether the check looks at an earlier time than a stored one, which it must not replace. */
  readonly isRetrospective: boolean;
  /** Checks with a lower number should run first. */
  readonly priority: number;
}

export function findingOf(check: FinishedComparison): CheckedFinding {
  const { a, b, drift, program: workload } = check;
  const finding = withPlace(withDetail(check.finding, ...describeSides(check)), b.labelSelector);
  if (finding.verdict === "too_early") return finding;
  const selection = ({ labelSelector, start, end }: Side): ComparedSelection => ({
    labelSelector,
    start,
    end,
  });
  const version = isRegression(finding) && b.version;
  const told = drift ? asDrift(finding, drift) : finding;
  return withSummary({
    ...told,
    ...(workload?.name && { workload: workload.name, headline: `In ${workload.name}: ${told.headline}` }),
    a: selection(a),
    b: selection(b),
    ...(version && { version }),
  });
}

/** Says what was compared, if that is not simply a version with the one before it. */
function describeSides({
  type,
  a,
  pool: cohort = {},
  isWidespread,
  skippedVersions = [],
  release,
}: FinishedComparison): string[] {
  const sentences = [];
  if (Object.keys(cohort).length > 0)
    sentences.push(
      `This compares the instances with ${describeCohort(cohort)}${isWidespread ? ", but others are affected too" : ""}.`,
    );
  if (skippedVersions.length > 0) {
    const skipped = [...new Set([skippedVersions[0]!, skippedVersions.at(-1)!])].map(asWord).join(" to ");
    sentences.push(
      `This covers all changes since ${asWord(a.version!)}, because ${skipped} ran too briefly to be judged.`,
    );
  }
  if (type === "step" && release)
    sentences.push(
      "The instances were replaced at that time, so it counts as a release. A version label that changes would name it.",
    );
  return sentences;
}

function asDrift(finding: Finding, drift: Drift): Finding {
  const since = `Compared with ${asWord(drift.sinceVersion)}, ${drift.releaseCount} releases earlier`;
  return withDetail(
    { ...finding, drift, headline: `${since}, ${finding.headline}` },
    "No single release stands out.",
  );
}
