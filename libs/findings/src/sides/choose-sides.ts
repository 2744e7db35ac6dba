/*
 * The first step of a comparison. A difference says something about the code only if both sides did
 * the same kind of work. The request names two versions, and the longest time span that each may be
 * read for. From the totals of their instances, this step picks comparable times and instances.
 * Side A is the older one. A *cohort* is a group of instances with the same kind of traffic and
 * machine, such as a region.
 */
import { isGauge, type LabeledUsage, mergeUsage, type TimeGrid } from "@hearth/analysis";
import { INSTANCE_GROUP_COUNT } from "@hearth/analysis/aggregate-layout";
import { largest, median, sum } from "@hearth/analysis/statistics";
import { instanceKey } from "@hearth/analysis/usage";
import { INSTANCE_LABELS } from "@hearth/labels/identity";
import { literalPattern } from "@hearth/labels/literal-pattern";

import type { ComparedSelection } from "../changes/change-report.ts";
import { matcher } from "../changes/workloads.ts";
import { mapSides, type Sides } from "../regressions/row-table.ts";
import { cannotTell, type TooEarly, tooEarly } from "../regressions/compare-aggregates.ts";
import type { Finding } from "../regressions/finding.ts";
import { asWord, isRegression } from "../verdicts.ts";
import { MAX_COHORTS, REPLACEMENT } from "../thresholds.ts";
import { lengthOf, type Recorded, sumOver, type TimeSpan } from "./profiled-time.ts";
import { type Cohort, placesOf, unevenLabel } from "./cohorts.ts";
import { type Bounds, chooseTimes } from "./times.ts";

type Instances = Sides<readonly LabeledUsage[]>;

export interface SidesRequest extends Sides<ComparedSelection>, Pick<Bounds, "breaksMs"> {
  /** The kind of comparison. We choose times only for `release`, and keep them for other kinds. */
  readonly type: string;
  readonly profileTypeId: string;
  /**
   * For the type `step` (a lasting change in usage), whether only one version ran. If its instances
   * were replaced at that time, that can be a release that the version label does not show.
   */
  readonly isSoleVersion?: boolean | undefined;
  /**
   * An earlier finding, with its cohort as `pool`. If it is a regression, that cohort is compared
   * separately, because the healthy cohorts would dilute it.
   */
  readonly earlier?: { readonly pool?: Cohort | undefined; readonly finding: Finding };
}

export interface Pair extends Sides<ComparedSelection> {
  readonly cohort: Cohort;
}

export interface ChosenSides {
  /** The cohort in which side B does the most work comes first. */
  readonly pairs: readonly Pair[];
  /** The finding to report if there are no pairs. It says why nothing can be compared. */
  readonly otherwise: Finding;
  /** Whether the instances of side A made way for new ones between the sides. */
  readonly isReplacement: boolean;
}

type Outcome = (Pair & { readonly work: number }) | TooEarly | { readonly obstacle: string };

/**
 * Narrows two selections down to at most `MAX_COHORTS` pairs that did the same kind of work.
 *
 * @param instances - those of each side, on a grid that covers both.
 */
export function chooseSides(request: SidesRequest, instances: Instances, grid: TimeGrid): ChosenSides {
  const context = { ...request, grid, isGauge: isGauge(request.profileTypeId) };
  const replaced = request.isSoleVersion && !context.isGauge ? replacedCohort(request, instances) : undefined;
  const hasSamples = instances.a.length > 0 && instances.b.length > 0;
  const outcomes = hasSamples ? pairUp(context, within(replaced ?? {}, instances), replaced ?? {}) : [];
  const early = outcomes.find((outcome) => "measuredMs" in outcome);
  const obstacle = outcomes.find((outcome) => "obstacle" in outcome)?.obstacle ?? "one side has no samples";
  return {
    pairs: outcomes
      .filter((outcome) => "work" in outcome)
      .sort((x, y) => y.work - x.work)
      .slice(0, MAX_COHORTS),
    otherwise: early ? tooEarly(early) : cannotTell(obstacle),
    isReplacement: replaced !== undefined,
  };
}

/** Compares a cohort as a whole if its sides are alike, and otherwise divides it further. */
function pairUp(context: SidesRequest & Recorded, instances: Instances, cohort: Cohort): Outcome[] {
  const { grid, earlier } = context;
  const usages = mapSides(instances, (own) => mergeUsage(own, grid));
  const times = context.type === "release" ? chooseTimes(context, usages, context) : context;
  const spans = times && "a" in times ? times : context;
  const workOf = ({ sums, counts }: Pick<LabeledUsage, "sums" | "counts">, side: "a" | "b"): number =>
    sumOver(grid, spans[side], (step) => (context.isGauge ? counts : sums)[step]!);
  const keptApart = isRegression(earlier?.finding) ? Object.keys(earlier?.pool ?? {}) : [];
  const name =
    keptApart.find((each) => !Object.hasOwn(cohort, each)) ??
    unevenLabel(instances, workOf, spans.a.end > spans.b.start);
  if (name !== undefined) {
    const groups = mapSides(instances, (own) => Map.groupBy(own, ({ labels }) => labels[name] ?? ""));
    return [...groups.b].flatMap(([value, b]) => {
      const a = groups.a.get(value);
      if (a) return pairUp(context, { a, b }, { ...cohort, [name]: value });
      return {
        obstacle: `nothing is comparable yet, because no older instance has ${describeCohort({ [name]: value })}`,
      };
    });
  }
  if (!times)
    return [
      { obstacle: "nothing is comparable yet, because the instances of one version have far less to do" },
    ];
  if ("measuredMs" in times) return [times];
  const matchers = Object.entries(cohort).map(([label, value]) => matcher(label, "=", value));
  const a = narrowed(context.a, times.a, matchers);
  const b = narrowed(context.b, times.b, [
    ...matchers,
    ...(context.isGauge ? longestLives(instances.b, times.b) : []),
  ]);
  return [{ a, b, cohort, work: workOf(usages.b, "b") }];
}

/** Returns a phrase such as "region eu and arch arm64". */
export function describeCohort(cohort: Cohort): string {
  return Object.entries(cohort)
    .map(([name, value]) => (value ? `${asWord(name)} ${asWord(value)}` : `no ${asWord(name)}`))
    .join(" and ");
}

function narrowed(
  { labelSelector }: ComparedSelection,
  { start, end }: TimeSpan,
  matchers: readonly string[],
): ComparedSelection {
  const added = matchers.filter((each) => !labelSelector.includes(`,${each}`));
  return { labelSelector: `${[labelSelector.slice(0, -1), ...added].join()}}`, start, end };
}

/**
 * A leak may end its instances again and again. Their many short lives would be summed into
 * `INSTANCE_GROUP_COUNT` groups, and blur into a flat line. So the matcher selects only that many
 * instances, those that lived longest.
 */
function longestLives(instances: readonly LabeledUsage[], span: TimeSpan): string[] {
  const lifeOf = ({ firstMs, lastMs }: LabeledUsage): number =>
    Math.min(lastMs, span.end) - Math.max(firstMs, span.start);
  const name = INSTANCE_LABELS.find((each) => instances.every(({ labels }) => labels[each]));
  if (!name || instances.length <= INSTANCE_GROUP_COUNT || median(instances.map(lifeOf)) > lengthOf(span) / 2)
    return [];
  const longest = instances
    .toSorted((x, y) => lifeOf(y) - lifeOf(x))
    .slice(0, INSTANCE_GROUP_COUNT)
    .map(({ labels }) => labels[name]!);
  return [matcher(name, "=~", literalPattern(longest))];
}

/**
 * Returns the empty cohort (the whole service) if its instances were replaced, or else the largest
 * region, cluster or other place in which they were.
 */
function replacedCohort(spans: Sides<TimeSpan>, instances: Instances): Cohort | undefined {
  if (isReplacement(spans, instances)) return {};
  const cohorts = placesOf(instances.b);
  return largest(
    cohorts.filter((cohort) => isReplacement(spans, within(cohort, instances))),
    (cohort) => within(cohort, instances).b.length,
  );
}

function within(cohort: Cohort, instances: Instances): Instances {
  const entries = Object.entries(cohort);
  return mapSides(instances, (own) =>
    own.filter(({ labels }) => entries.every(([name, value]) => labels[name] === value)),
  );
}

/**
 * Tells whether most of the work moved to new instances near the change. Instances that come and go
 * all the time don't count, since most of them start and stop far from it.
 */
function isReplacement({ a, b }: Sides<TimeSpan>, instances: Instances): boolean {
  const { share, withinMs } = REPLACEMENT;
  const names = (own: readonly LabeledUsage[]) => new Set(own.map(({ labels }) => instanceKey(labels)));
  const atStart = names(instances.a.filter(({ firstMs }) => firstMs < (a.start + a.end) / 2));
  const atEnd = names(instances.b.filter(({ lastMs, intervalMs }) => lastMs + 2 * intervalMs > b.end));
  const left = instances.a.filter(
    ({ labels, lastMs }) => lastMs > a.end - withinMs && !atEnd.has(instanceKey(labels)),
  );
  const came = instances.b.filter(
    ({ labels, firstMs }) => firstMs < b.start + withinMs && !atStart.has(instanceKey(labels)),
  );
  const totalOf = (own: readonly LabeledUsage[]): number => sum(own.map(({ total }) => total));
  return totalOf(left) > share * totalOf(instances.a) && totalOf(came) > share * totalOf(instances.b);
}
