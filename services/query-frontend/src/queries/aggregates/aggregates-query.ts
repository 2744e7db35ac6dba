import type { PlanReader } from "../../execute/query-attempt.ts";
import type { Query } from "../../execute/backend-calls.ts";
import { mergeUsage, planSubset, type ProfileSubset } from "@hearth/analysis";
import {
  decodeUsage,
  type EncodedAggregates,
  type SampleSelection,
  type UsageQuery,
  type UsageReports,
} from "@hearth/analysis/queries";
import { InvalidArgumentError } from "@hearth/errors";
import { ENDPOINT_LABELS } from "@hearth/labels/identity";
import type { AggregatesReport } from "@hearth/proto/hearth/query/v1";

import { SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { profilesOf } from "../../request/sample-filter.ts";
import { HAS_STACK_TRACES } from "../../request/selectors.ts";
import { fetchUsage } from "../usage/usage-query.ts";
import type { QueryScope } from "../../plan/query-scope.ts";

/**
 * Selects profiles to sum into aggregates. There is one aggregate for each endpoint (a kind of
 * request, such as an HTTP route), group of instances and time bucket.
 */
export interface AggregateSelection extends SampleSelection {
  /** The random subset of the profiles to read, or undefined to read all. */
  readonly sample: ProfileSubset | undefined;
  /**
   * The caller's query plan, if the result is to be estimated from stored subsets of the samples.
   */
  readonly plan?: Pick<PlanReader, "leafCount" | "read">;
}

export interface TimeBuckets {
  /** Buckets start at multiples of the step. */
  readonly stepMs: number;
  /** Allows steps up to this length if there would be too many aggregates otherwise. */
  readonly maxStepMs: number;
}

/** How profiles are divided into aggregates. */
interface AggregateLayout extends TimeBuckets {
  /** The labels to group by, unless they turn out to have too many values. */
  readonly optionalGroupBy: readonly string[];
  readonly byInstanceGroup: boolean;
}

/** A label with more values than this probably contains IDs. */
const MAX_OPTIONAL_VALUES = 100;
/**
 * If the backends' reports for a selection together exceed one of these limits, its layout is made
 * coarser. In the coarsest layout, they apply to each report. A sum is the value of one stack trace
 * in one aggregate.
 */
const MAX_AGGREGATES = 100_000;
const MAX_SUMS = 8_000_000;
/** With less memory, the limit on sums is lower, but a random subset of profiles must still fit. */
const MIN_SUMS = 1_000_000;
/** A sum takes 12 bytes in a report. A comparison has two sides, and must leave room for others. */
const PARTIAL_BYTES_PER_SUM = 32;
/**
 * How many parts a query for a random subset is split into at most. It is little work, and each
 * part's report repeats the symbols.
 */
const MAX_SAMPLE_LEAVES = 3;

/** Fetches the totals over time of the profiles that the aggregates of a selection stand for. */
export function fetchAggregateUsage(
  frontend: QueryFrontend,
  { range, matchers, selector, proration }: SampleSelection,
  call: MergeCall,
  layout: Pick<UsageQuery, "grid" | "groupBy" | "countsValues" | "byInstance"> = {},
): Promise<UsageReports> {
  const query = {
    range,
    proration,
    matchers: [...matchers, HAS_STACK_TRACES],
    selector: profilesOf(selector),
  };
  return fetchUsage(frontend, { ...query, ...layout }, call);
}

/**
 * Chooses the profiles to read, and returns the total of the selected samples in all profiles.
 *
 * @param filteredTotal - that total, if a filter selects only some samples. More profiles are read
 *   then, to make up for it.
 */
export function chooseSubset(
  usage: UsageReports,
  { stepMs }: TimeBuckets,
  filteredTotal?: number,
): { sample: ProfileSubset | undefined; total: number } {
  const { groups, valueCount } = decodeUsage(usage);
  const whole = mergeUsage(groups, usage.grid);
  const total = filteredTotal ?? whole.total;
  const size = {
    ...whole,
    profileCount: whole.wholeCount,
    valueCount: valueCount * (total / (whole.total || 1)),
  };
  return { sample: planSubset(size, stepMs), total };
}

/**
 * Fetches the aggregates of several selections, by endpoint, instance group and time, for
 * `decodeAggregates` in the analysis thread. If one of them exceeds a limit, all are fetched again
 * in a coarser layout. Merging the aggregates here instead would count a profile several times.
 *
 * @throws {InvalidArgumentError} if even the coarsest layout exceeds a limit.
 */
export async function fetchAggregates(
  frontend: QueryFrontend,
  selections: readonly AggregateSelection[],
  buckets: TimeBuckets,
  call: MergeCall,
): Promise<EncodedAggregates[]> {
  const capacitySums = Math.ceil(frontend.settings.maxPartialResultsBytes / PARTIAL_BYTES_PER_SUM);
  const maxSums = Math.min(MAX_SUMS, Math.max(MIN_SUMS, capacitySums));
  for (
    let layout: AggregateLayout = { ...buckets, optionalGroupBy: ENDPOINT_LABELS, byInstanceGroup: true };
    ;
  ) {
    const sides = await Promise.all(
      selections.map((selection) => fetchReports(frontend, { ...selection, layout, maxSums }, call)),
    );
    const dropped = new Set(sides.flatMap(highCardinalityLabels));
    const next =
      dropped.size > 0
        ? { ...layout, optionalGroupBy: layout.optionalGroupBy.filter((name) => !dropped.has(name)) }
        : sides.some((reports) => isTooLarge(reports, maxSums)) && coarser(layout);
    if (next) layout = next;
    else if (sides.flat().some(exceededLimit)) throw tooManyStacks(maxSums);
    else return sides.map((side) => side.map(({ columns }) => columns).filter(({ length }) => length > 0));
  }
}

async function fetchReports(
  frontend: QueryFrontend,
  query: AggregateSelection & { readonly layout: AggregateLayout; readonly maxSums: number },
  call: MergeCall,
): Promise<AggregatesReport[]> {
  const { selector = {}, sample, plan, layout, maxSums } = query;
  const scope = aggregateScopeOf(query, call);
  if (!scope) return [];
  // If a coarser layout is possible, the backends stop before their reports pile up here.
  const shareOf = (leafCount: number): number => (coarser(layout) ? Math.min(1, 3 / leafCount) : 1);
  const aggregates = {
    selector,
    sample,
    optionalGroupBy: [...layout.optionalGroupBy],
    maxOptionalValues: MAX_OPTIONAL_VALUES,
    byInstanceGroup: layout.byInstanceGroup,
    stepMs: BigInt(layout.stepMs),
    maxAggregates: MAX_AGGREGATES,
  };
  const queryOf = (leafCount: number): Query => ({
    case: "aggregates",
    value: { ...aggregates, maxSums: Math.ceil(maxSums * shareOf(leafCount)) },
  });
  const reports = await (plan?.read(queryOf(plan.leafCount)) ??
    frontend.executor.run({ ...scope, ...(sample && { maxLeaves: MAX_SAMPLE_LEAVES }) }, queryOf, call));
  return reports.flatMap(({ report }) => (report.case === "aggregates" ? [report.value] : []));
}

export function aggregateScopeOf(
  { range, matchers, proration }: SampleSelection,
  { tenants }: MergeCall,
): QueryScope | undefined {
  return (
    range && {
      tenants,
      range,
      proration,
      matchers: [...matchers, HAS_STACK_TRACES],
      sections: SAMPLE_SECTIONS,
    }
  );
}

function tooManyStacks(maxSums: number): Error {
  return new InvalidArgumentError(
    `one read has too many stacks or groups to analyze: stack_limit=${maxSums} ` +
      `(follows -query-frontend.max-partial-results-size) group_limit=${MAX_AGGREGATES}; ` +
      "shorten the time range, or narrow the label selector",
  );
}

function highCardinalityLabels(reports: readonly AggregatesReport[]): string[] {
  const byName = Map.groupBy(
    reports.flatMap(({ optionalValues }) => optionalValues),
    ({ name }) => name,
  );
  return [...byName]
    .filter(([, pairs]) => new Set(pairs.map(({ value }) => value)).size > MAX_OPTIONAL_VALUES)
    .map(([name]) => name);
}

function isTooLarge(reports: readonly AggregatesReport[], maxSums: number): boolean {
  return (
    reports.some(exceededLimit) ||
    reports.reduce((sum, { aggregateCount }) => sum + aggregateCount, 0) > MAX_AGGREGATES ||
    reports.reduce((sum, { sumCount }) => sum + sumCount, 0) > maxSums
  );
}

function exceededLimit({ aggregateCount, columns }: AggregatesReport): boolean {
  return aggregateCount > 0 && columns.length === 0;
}

/** Drops detail: first in time, then the optional labels, and then the instance groups. */
function coarser(layout: AggregateLayout): AggregateLayout | undefined {
  const { stepMs, maxStepMs, optionalGroupBy, byInstanceGroup } = layout;
  if (4 * stepMs <= maxStepMs) return { ...layout, stepMs: 4 * stepMs };
  if (optionalGroupBy.length > 0) return { ...layout, optionalGroupBy: [] };
  return byInstanceGroup ? { ...layout, byInstanceGroup: false } : undefined;
}
