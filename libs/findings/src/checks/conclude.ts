/*
 * A comparison has three steps: `chooseSides` picks comparable pairs of an older and a newer
 * selection, one for each cohort (a group of like instances, such as a region), `compareStatistics`
 * measures each, and `conclude` joins their findings with what was known before. This module is
 * small, so that the query frontend's main thread can load it without the statistics.
 */
import type { TimeGrid } from "@hearth/analysis";
import { largest } from "@hearth/analysis/statistics";
import { idPattern, KNOWN_TYPES, withEquivalents } from "@hearth/labels/known-types";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { type Finding, withDetail, withSummary } from "../regressions/finding.ts";
import type { ChosenSides } from "../sides/choose-sides.ts";
import { lengthOf } from "../sides/profiled-time.ts";
import { MIN_EARLY_CHANGE, MIN_LONE_CHANGE, MIN_SIDE_MS } from "../thresholds.ts";
import { inBackticks, isRegression, isUndecided } from "../verdicts.ts";
import type { Comparison, FinishedComparison, Result } from "./check.ts";

const MAX_STEPS = 480;

/**
 * Returns the time steps in which `chooseSides` needs each instance's usage. Only the check of a
 * release needs many.
 */
export function instanceGrid({ type, a, b }: Comparison): TimeGrid {
  const startMs = Math.floor(Math.min(a.start, b.start) / MINUTE_MS) * MINUTE_MS;
  const lengthMs = Math.max(a.end, b.end) - startMs;
  const stepMs = MINUTE_MS * Math.ceil(lengthMs / MINUTE_MS / (type === "release" ? MAX_STEPS : 1));
  return { startMs, stepMs, stepCount: Math.ceil(lengthMs / stepMs) };
}

/**
 * Picks a comparison's result: the most certain regression of any cohort, or else an earlier result
 * that still stands, or else the first clear verdict.
 *
 * @param findings - one for each of the chosen pairs.
 */
export function conclude(
  comparison: Comparison,
  chosen: ChosenSides,
  findings: readonly Finding[],
): FinishedComparison {
  const { earlier, ...plan } = comparison;
  const results = chosen.pairs.map(({ a, b, cohort }, i): Result => {
    const result = { a, b, pool: cohort, finding: findings[i]! };
    const doubt = doubtAbout(plan, result, findings);
    if (!doubt) return result;
    // The doubt is about the blame. The measured difference stands.
    const { explanation } = result.finding;
    const finding = { ...chosen.otherwise, ...doubt, detail: "", ...(explanation && { explanation }) };
    return { ...result, finding: withSummary(finding) };
  });
  const regressions = results.filter(({ finding }) => isRegression(finding));
  const result =
    largest(regressions, ({ finding }) => finding.changeLow) ??
    (earlier && stillStands(earlier, results) ? earlier : undefined) ??
    results.find(({ finding }) => !isUndecided(finding)) ??
    results[0];
  const { version } = plan.b;
  // A large regression that came with new instances counts as a release, even though the version
  // label stayed the same.
  const isRelease =
    chosen.isReplacement &&
    version !== undefined &&
    isRegression(result?.finding) &&
    result!.finding.changeLow >= MIN_LONE_CHANGE;
  return {
    ...plan,
    planned: { a: plan.a, b: plan.b },
    a: { ...plan.a, ...result?.a },
    b: { ...plan.b, ...result?.b },
    pool: result?.pool,
    isWidespread: regressions.length > 1 || result?.isWidespread,
    finding: result?.finding ?? chosen.otherwise,
    ...(isRelease && { release: { label: "", version, previousVersion: version, timeMs: plan.timeMs } }),
  };
}

/**
 * Tells whether the regression `original` may still be there, given the later finding `now`. An
 * undecided finding ("cannot tell") does not end it.
 *
 * @param own - the verdict on the later version's own release, if it is another version.
 */
export function persists(original: Finding, now: Finding, own?: Finding): boolean {
  const names = new Set(original.causes.map(({ functionName }) => functionName));
  const hasSameCause = ({ causes }: Finding): boolean =>
    causes.some(({ functionName }) => names.has(functionName));
  // After a move to other machines, `now` is undecided, because the old and new instances cannot be
  // compared. A fix then shows only as a release that made the same function faster.
  if (isUndecided(now)) return !(own?.verdict === "faster" && hasSameCause(own));
  if (!isRegression(now) && now.verdict !== "changed") return false;
  if (hasSameCause(now)) return true;
  // The function may have been renamed, unless the newer release has a regression of its own.
  return now.verdict === original.verdict && now.change >= original.change / 2 && !isRegression(own);
}

/** A regression stands until its own cohort is found healthy. Another region proves nothing. */
function stillStands(earlier: Result, results: readonly Result[]): boolean {
  if (!isRegression(earlier.finding)) return results.length === 0 && !isUndecided(earlier.finding);
  return results
    .filter(({ pool: cohort = {} }) =>
      Object.entries(cohort).every(([name, value]) => (earlier.pool?.[name] ?? value) === value),
    )
    .every(({ finding }) => persists(earlier.finding, finding));
}

/**
 * Returns a weaker verdict if "slower" rests on too little. In the first minutes, a small rise may
 * be a warm-up. If only one cohort is slower, a small rise may be noise, and a handler that grew as
 * a whole may reflect that cohort's traffic or machines.
 */
function doubtAbout(
  { type, isComplete }: Comparison,
  { b, pool: cohort = {}, finding }: Result,
  all: readonly Finding[],
): Pick<Finding, "verdict" | "headline"> | undefined {
  if (finding.verdict !== "slower") return undefined;
  const seen = `${inBackticks(finding.causes[0]?.functionName ?? "")} seems to cost more`;
  if (type === "release" && !isComplete && lengthOf(b) < MIN_SIDE_MS && finding.change < MIN_EARLY_CHANGE)
    return { verdict: "too_early", headline: `Too early to tell: ${seen}, which may be a warm-up.` };
  const isLone = Object.keys(cohort).length > 0 && all.filter(isRegression).length === 1;
  return isLone && (finding.changeLow < MIN_LONE_CHANGE || finding.mayBeTraffic)
    ? { verdict: "unclear", headline: `Cannot tell: ${seen}, but so far only in one group of instances.` }
    : undefined;
}

/*
 * The garbage collector is rarely to blame for its own work. If it is a cause of a finding, the
 * allocations of the two compared selections show which function produces the garbage.
 */

/** Matches the IDs of the profile types that measure allocated bytes. */
export const ALLOCATION_TYPES = idPattern(withEquivalents(KNOWN_TYPES.alloc));

export function blamesCollector({ verdict, causes }: Finding): boolean {
  return verdict === "slower" && causes.some(({ isCollector }) => isCollector);
}

/** Adds the function that allocates more to a finding, if one stands out in `allocations`. */
export function withAllocator(finding: Finding, allocations: Finding): Finding {
  const [allocator] = allocations.causes;
  if (allocations.verdict !== "slower" || !allocator) return finding;
  const sentence =
    `${inBackticks(allocator.functionName)} allocates more, which adds about ` +
    `${Math.round(100 * allocator.change)}% to the bytes that the same work allocates.`;
  return withDetail({ ...finding, allocator }, sentence);
}
