import { sum } from "@hearth/analysis/statistics";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { withAcceptance } from "../acceptances.ts";
import type { CheckedFinding, Release, ServiceFinding } from "../changes/change-report.ts";
import { CHECKED_KINDS, CPU_TIME, GOROUTINES, HEAP, isWaiting, kindOf, LOCKS } from "../checked-types.ts";
import { type Acceptance, type FindingCause, withDetail } from "../regressions/finding.ts";
import { MAX_SIDE_EFFECT } from "../thresholds.ts";
import { inBackticks } from "../verdicts.ts";
import { findingOf, type Regression, type ServiceAndType } from "./check.ts";

/**
 * A service counts as gone if it was not seen for this long. The margin is wide because
 * `lastSeenMs` is rounded down by up to 15 minutes, and is renewed only about once an hour.
 */
const GONE_MS = 100 * MINUTE_MS;

/** Describes stored regressions, newest first. The regressions of a service end when it is gone. */
export function listFindings(
  regressions: readonly (ServiceAndType & {
    readonly record: Regression;
    readonly acceptances?: readonly Acceptance[];
  })[],
  nowMs: number,
): ServiceFinding[] {
  const all = regressions.map(
    ({
      serviceName,
      profileTypeId,
      record: { timeMs, check, endMs, lastSeenMs, pauseMs = 0 },
      acceptances = [],
    }) =>
      withAcceptance(
        {
          serviceName,
          profileTypeId,
          timeMs,
          ...(check.release && { release: check.release }),
          finding: findingOf(check),
          endMs: endMs || (nowMs - lastSeenMs > GONE_MS + pauseMs ? Math.max(lastSeenMs, check.b.end) : 0),
        },
        acceptances,
      ),
  );
  const merged = mergeByCause(all.map((each) => ({ ...each, isOver: each.endMs > 0 })));
  return all
    .filter(({ finding }) => merged.has(finding))
    .map((each) => ({ ...each, finding: merged.get(each.finding)! }))
    .sort((a, b) => b.timeMs - a.timeMs);
}

/*
 * Each profile type is checked by itself, so one mistake can yield several findings: more CPU time
 * is also more wall time, and leaked goroutines hold memory. The reader gets the most telling one.
 */

export interface ListedRegression extends ServiceAndType {
  readonly timeMs: number;
  readonly release?: Release;
  readonly finding: CheckedFinding;
  readonly isOver: boolean;
}

const GO_LOCK = /^sync\.\(\*(?:RW)?Mutex\)\.R?Lock$/u;

/**
 * Maps the findings that are to be shown to their final form, which mentions the other types that
 * show the same cause. The findings of those other types are not in the map.
 */
export function mergeByCause(all: readonly ListedRegression[]): Map<CheckedFinding, CheckedFinding> {
  const merged = new Map<CheckedFinding, CheckedFinding>();
  const rank = ({ profileTypeId }: ServiceAndType): number => CHECKED_KINDS.indexOf(kindOf(profileTypeId)!);
  for (const own of Map.groupBy(all, ({ serviceName }) => serviceName).values()) {
    const groups = new Map<ListedRegression, ListedRegression[]>();
    const placeOf = (each: ListedRegression): number =>
      own.some((other) => isSideEffectOf(each, other)) ? CHECKED_KINDS.length : rank(each);
    for (const next of own.toSorted((a, b) => placeOf(a) - placeOf(b))) {
      const main = [...groups.keys()].find((each) => isDuplicateOf(each, next));
      if (main) groups.get(main)!.push(next);
      else groups.set(next, []);
    }
    for (const [{ finding }, duplicates] of groups) merged.set(finding, mentioning(finding, duplicates));
  }
  return merged;
}

/** A call that blocks also takes a little CPU time, which says less about it than the wait does. */
function isSideEffectOf(cpu: ListedRegression, wait: ListedRegression): boolean {
  const { change } = cpu.finding;
  const isMinor = kindOf(cpu.profileTypeId) === CPU_TIME && change < MAX_SIDE_EFFECT;
  return (
    isMinor && isWaiting(wait.profileTypeId) && wait.finding.change > 2 * change && isDuplicateOf(wait, cpu)
  );
}

function isDuplicateOf(main: ListedRegression, other: ListedRegression): boolean {
  const [mainKind, otherKind] = [kindOf(main.profileTypeId), kindOf(other.profileTypeId)];
  const isSameChange =
    main.isOver === other.isOver &&
    main.finding.workload === other.finding.workload &&
    main.release?.version === other.release?.version &&
    Math.abs(main.timeMs - other.timeMs) <= HOUR_MS;
  if (!isSameChange || !mainKind || !otherKind || mainKind === otherKind) return false;
  // A goroutine holds memory that any function may have allocated, so the names need not agree.
  if (mainKind === GOROUTINES && otherKind === HEAP) return true;
  const names = new Set(main.finding.causes.flatMap(namesOf));
  const { causes } = other.finding;
  const shared = causes.filter(
    (cause) =>
      namesOf(cause).some((name) => names.has(name)) ||
      // The garbage collector has to scan whatever leaks.
      (cause.isCollector && main.finding.verdict === "leak") ||
      // Go's mutex profile charges a delay to the lock's holder, and its block profile to the
      // waiters.
      (mainKind === LOCKS && GO_LOCK.test(cause.callee)),
  );
  return sum(shared.map(({ change }) => change)) > sum(causes.map(({ change }) => change)) / 2;
}

/** One profile type may blame a library's function, and another the own function that calls it. */
function namesOf({ functionName, reachedFrom }: FindingCause): string[] {
  return reachedFrom ? [functionName, reachedFrom.functionName] : [functionName];
}

function mentioning(finding: CheckedFinding, duplicates: readonly ListedRegression[]): CheckedFinding {
  if (duplicates.length === 0) return finding;
  const places = duplicates.map(({ profileTypeId, finding: { causes } }) => {
    const name = causes[0]?.functionName;
    const isNamed = name === undefined || finding.causes.some(({ functionName }) => functionName === name);
    return kindOf(profileTypeId)!.noun + (isNamed ? "" : ` (${inBackticks(name)})`);
  });
  return {
    ...withDetail(finding, `It also shows in ${places.join(" and in ")}.`),
    otherProfileTypeIds: duplicates.map(({ profileTypeId }) => profileTypeId),
  };
}
