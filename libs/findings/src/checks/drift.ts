/*
 * Releases that each cost a little more (*drift*) go unnoticed one by one, so the latest release is
 * also compared with an older one, the baseline. No release since the baseline may have a finding
 * of its own, or that would be reported twice. Releases can be days apart and a plan sees only
 * hours, so the candidates for the baseline are kept in a record, the lineage. Each of its links is
 * a release. At a *break*, such as a release with a finding, the search for drift starts anew.
 */
import { sum } from "@hearth/analysis/statistics";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { Finding } from "../regressions/finding.ts";
import { isRegression, isUndecided, meaningOf } from "../verdicts.ts";
import { lengthOf } from "../sides/time-span.ts";
import { MIN_SIDE_MS } from "../thresholds.ts";
import { type CheckBook, type ComparisonPlan, END_TOLERANCE_MS } from "./check-book.ts";
import { type FinishedComparison, type Lineage, type Link, plannedSides, type Side } from "./check.ts";

export interface DriftOptions {
  /** Returns the versions whose cost a user has accepted. The latest of them is the baseline. */
  readonly acceptedVersions?: (serviceName: string) => ReadonlySet<string>;
  /** Profiles from before this time cannot be read. */
  readonly oldestMs?: number;
}

export interface DriftReview {
  readonly plan: ComparisonPlan | undefined;
  readonly lineage: Lineage | undefined;
  /** The time of the latest accepted release, or 0. Drift that began until then is accepted. */
  readonly acceptedMs: number;
}

const WEEK_MS = 7 * 24 * HOUR_MS;
/** This is a little less than the default retention. */
const MAX_BASELINE_AGE_MS = 4 * WEEK_MS;

/**
 * Plans the comparison of the latest release with the baseline, and updates the lineage.
 *
 * @param released - the comparisons of the releases that the plan sees, oldest first.
 */
export function reviewDrift(
  book: CheckBook,
  released: readonly FinishedComparison[],
  options: DriftOptions,
): DriftReview {
  const { serviceName, endMs } = book.history;
  const accepted = options.acceptedVersions?.(serviceName) ?? new Set();
  const oldestMs = Math.max(endMs - MAX_BASELINE_AGE_MS, options.oldestMs ?? 0);
  const links = linksOf(book, released).filter(({ a, timeMs }) => a.start >= oldestMs && timeMs < endMs);
  const acceptedMs = links.findLast(({ version }) => accepted.has(version))?.timeMs ?? 0;
  // A regression that came without a release is known too, and must not count a second time.
  const stepsMs = book.records
    .filter((record) => "finding" in record)
    .filter(({ type, finding, timeMs }) => type === "step" && timeMs < endMs && isRegression(finding))
    .map(({ timeMs }) => timeMs);
  const isExplained = (link: Link): boolean =>
    link.isBreak || accepted.has(link.version) || stepsMs.some((timeMs) => timeMs > link.a.start);
  const [first, ...later] = links.slice(links.findLastIndex(isExplained) + 1);
  const latest = released.findLast(({ b }) => lengthOf(b) >= MIN_SIDE_MS);
  const kept = thinned(links, isExplained);
  const lineage = kept[0] && {
    type: "lineage" as const,
    key: "lineage",
    timeMs: kept.at(-1)!.timeMs,
    links: kept,
  };
  if (!first || !latest || later.at(-1)?.version !== latest.b.version || first.a.version === latest.b.version)
    return { plan: undefined, lineage, acceptedMs };
  const drift = {
    sinceVersion: first.a.version!,
    version: latest.b.version!,
    releaseCount: 1 + sum(later.map(({ count }) => count)),
  };
  const topic = {
    type: "drift" as const,
    key: JSON.stringify(["drift", drift.sinceVersion]),
    timeMs: first.timeMs,
  };
  return {
    plan: { ...topic, a: first.a, b: inAllCohorts(latest, "b"), drift, isComplete: false },
    lineage,
    acceptedMs,
  };
}

/** Widens a side to all instances, since releases may have been checked on different subsets. */
function inAllCohorts(check: FinishedComparison, side: "a" | "b"): Side {
  return { ...check[side], labelSelector: plannedSides(check)[side].labelSelector };
}

/** Tells whether a finding reports or excuses a change, or may be hiding one. */
function standsOut(finding: Finding): boolean {
  return meaningOf(finding).isLocalChange || isUndecided(finding);
}

/** Extends the kept lineage at both ends with the releases that have been compared. */
function linksOf(book: CheckBook, released: readonly FinishedComparison[]): Link[] {
  const { records, history, toleranceMs } = book;
  const kept = records.find((record) => record.type === "lineage")?.links ?? [];
  const earlier = records
    .filter((record) => "finding" in record)
    .filter(({ type, b }) => type === "release" && b.end <= history.endMs + END_TOLERANCE_MS)
    .filter(({ timeMs }) => timeMs < (released[0]?.timeMs ?? Infinity) - toleranceMs);
  const links = [...kept];
  for (const check of [...earlier, ...released]) {
    const { b, timeMs, finding } = check;
    const link = {
      a: inAllCohorts(check, "a"),
      version: b.version!,
      timeMs,
      count: 1,
      isBreak: standsOut(finding),
    };
    const at = links.findIndex(
      (each) => each.version === link.version && Math.abs(each.timeMs - timeMs) < toleranceMs,
    );
    if (at >= 0) links[at] = { ...link, timeMs: links[at]!.timeMs, count: links[at]!.count };
    else if (kept.length === 0 || timeMs < kept[0]!.timeMs || timeMs > kept.at(-1)!.timeMs) links.push(link);
  }
  return links
    .sort((x, y) => x.timeMs - y.timeMs)
    .map((link, i) => {
      const next = links[i + 1];
      // If the versions don't connect, a release is missing, and it may have been a regression.
      const isGap = next?.count === 1 && ![link.version, link.a.version].includes(next.a.version);
      return isGap ? { ...link, isBreak: true } : link;
    });
}

/**
 * Keeps the links that can become the baseline: one per week, and those around an explained change.
 * The last link's verdict may still be refined, so what precedes it is kept even if it is a break.
 */
function thinned(links: readonly Link[], isExplained: (link: Link) => boolean): Link[] {
  const start = links.slice(0, -1).findLastIndex(({ isBreak }) => isBreak);
  const lastExplained = links.findLastIndex(isExplained);
  const kept: Link[] = [];
  let count = 0;
  for (let i = Math.max(0, start); i < links.length; i++) {
    const link = links[i]!;
    count = kept.length === 0 ? 1 : count + link.count;
    const isNeeded = [start + 1, lastExplained, lastExplained + 1, links.length - 1].includes(i);
    if (!isNeeded && link.timeMs - (kept.at(-1)?.timeMs ?? -Infinity) < WEEK_MS) continue;
    kept.push({ ...link, count });
    count = 0;
  }
  return kept;
}
