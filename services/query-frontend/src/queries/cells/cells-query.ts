import type { PlanReader, Query } from "../../execute/query-attempt.ts";
import { mergeUsage, planSample, type ProfileSample } from "@hearth/analysis";
import { ENDPOINT_LABELS } from "@hearth/analysis/cell-layout";
import { InvalidArgumentError } from "@hearth/errors";
import type { CellsReport } from "@hearth/proto/hearth/query/v1";

import { SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { EncodedCells } from "../../merge/cells/decode-cells.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { profilesOf } from "../../request/sample-filter.ts";
import { HAS_STACK_TRACES } from "../../request/selectors.ts";
import type { SampleSelection } from "../analysis-request.ts";
import { decodeUsage, type UsageReports } from "../../merge/usage/decode-usage.ts";
import { fetchUsage, type UsageQuery } from "../usage/usage-query.ts";
import type { QueryScope } from "../../plan/query-scope.ts";

/** Selects profiles to sum into cells: one per endpoint, slot (group of instances) and time. */
export interface CellSelection extends SampleSelection {
  /** Undefined if all profiles are read. */
  readonly sample: ProfileSample | undefined;
  /** For an estimate, the plan that the caller has opened. */
  readonly plan?: Pick<PlanReader, "leafCount" | "read">;
}

export interface TimeBuckets {
  /** Buckets start at multiples of the step. */
  readonly stepMs: number;
  /** Allows steps up to this length if there would be too many cells otherwise. */
  readonly maxStepMs: number;
}

/** How profiles are divided into cells. */
interface CellLayout extends TimeBuckets {
  readonly optionalGroupBy: readonly string[];
  readonly bySlot: boolean;
}

/** A label with more values than this probably contains IDs. */
const MAX_OPTIONAL_VALUES = 100;
/**
 * If the reports of a selection together exceed one of these limits, its layout is made coarser. In
 * the coarsest layout, they apply to each report.
 */
const MAX_CELLS = 100_000;
const MAX_SUMS = 8_000_000;
/** With less memory, the limit on sums is lower, but it always leaves room for sampled profiles. */
const MIN_SUMS = 1_000_000;
/** A sum takes 12 bytes in a report. A comparison has two sides, and must leave room for others. */
const PARTIAL_BYTES_PER_SUM = 32;
/** Reading only some profiles is little work, and each further report repeats the symbols. */
const MAX_SAMPLE_LEAVES = 3;

/** Fetches the totals over time of the profiles that the cells of a selection stand for. */
export function fetchCellUsage(
  frontend: QueryFrontend,
  { range, matchers, selector, weighting }: SampleSelection,
  call: MergeCall,
  layout: Pick<UsageQuery, "grid" | "groupBy" | "countsValues" | "byInstance"> = {},
): Promise<UsageReports> {
  const query = {
    range,
    weighting,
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
export function sampleOf(
  usage: UsageReports,
  { stepMs }: TimeBuckets,
  filteredTotal?: number,
): { sample: ProfileSample | undefined; total: number } {
  const { groups, valueCount } = decodeUsage(usage);
  const whole = mergeUsage(groups, usage.grid);
  const total = filteredTotal ?? whole.total;
  const size = {
    ...whole,
    profileCount: whole.wholeCount,
    valueCount: valueCount * (total / (whole.total || 1)),
  };
  return { sample: planSample(size, stepMs), total };
}

/**
 * Fetches the cells of several selections, by endpoint, instance slot and time, for `decodeCells`
 * in the analysis thread. If one of them exceeds a limit, all are fetched again in a coarser
 * layout. Merging the cells here instead would count a profile several times.
 *
 * @throws {InvalidArgumentError} if even the coarsest layout exceeds a limit.
 */
export async function fetchCells(
  frontend: QueryFrontend,
  selections: readonly CellSelection[],
  buckets: TimeBuckets,
  call: MergeCall,
): Promise<EncodedCells[]> {
  const capacitySums = Math.ceil(frontend.settings.maxPartialResultsBytes / PARTIAL_BYTES_PER_SUM);
  const maxSums = Math.min(MAX_SUMS, Math.max(MIN_SUMS, capacitySums));
  for (let layout: CellLayout = { ...buckets, optionalGroupBy: ENDPOINT_LABELS, bySlot: true }; ;) {
    const sides = await Promise.all(
      selections.map((selection) => fetchReports(frontend, { ...selection, layout, maxSums }, call)),
    );
    const crowded = new Set(sides.flatMap(crowdedLabels));
    const next =
      crowded.size > 0
        ? { ...layout, optionalGroupBy: layout.optionalGroupBy.filter((name) => !crowded.has(name)) }
        : sides.some((reports) => isTooLarge(reports, maxSums)) && coarser(layout);
    if (next) layout = next;
    else if (sides.flat().some(hasGivenUp)) throw tooManyStacks(maxSums);
    else return sides.map((side) => side.map(({ columns }) => columns).filter(({ length }) => length > 0));
  }
}

async function fetchReports(
  frontend: QueryFrontend,
  query: CellSelection & { readonly layout: CellLayout; readonly maxSums: number },
  call: MergeCall,
): Promise<CellsReport[]> {
  const { selector = {}, sample, plan, layout, maxSums } = query;
  const scope = cellScopeOf(query, call);
  if (!scope) return [];
  // If a coarser layout is possible, the backends give up before their reports pile up here.
  const shareOf = (leafCount: number): number => (coarser(layout) ? Math.min(1, 3 / leafCount) : 1);
  const cells = {
    selector,
    sample,
    optionalGroupBy: [...layout.optionalGroupBy],
    maxOptionalValues: MAX_OPTIONAL_VALUES,
    bySlot: layout.bySlot,
    stepMs: BigInt(layout.stepMs),
    maxCells: MAX_CELLS,
  };
  const queryOf = (leafCount: number): Query => ({
    case: "cells",
    value: { ...cells, maxSums: Math.ceil(maxSums * shareOf(leafCount)) },
  });
  const reports = await (plan?.read(queryOf(plan.leafCount)) ??
    frontend.executor.run({ ...scope, ...(sample && { maxLeaves: MAX_SAMPLE_LEAVES }) }, queryOf, call));
  return reports.flatMap(({ report }) => (report.case === "cells" ? [report.value] : []));
}

export function cellScopeOf(
  { range, matchers, weighting }: SampleSelection,
  { tenants }: MergeCall,
): QueryScope | undefined {
  return (
    range && {
      tenants,
      range,
      weighting,
      matchers: [...matchers, HAS_STACK_TRACES],
      sections: SAMPLE_SECTIONS,
    }
  );
}

function tooManyStacks(maxSums: number): Error {
  return new InvalidArgumentError(
    `one read has too many stacks or groups to analyze: stack_limit=${maxSums} ` +
      `(follows -query-frontend.max-partial-results-size) group_limit=${MAX_CELLS}; ` +
      "shorten the time range, or narrow the label selector",
  );
}

function crowdedLabels(reports: readonly CellsReport[]): string[] {
  const byName = Map.groupBy(
    reports.flatMap(({ optionalValues }) => optionalValues),
    ({ name }) => name,
  );
  return [...byName]
    .filter(([, pairs]) => new Set(pairs.map(({ value }) => value)).size > MAX_OPTIONAL_VALUES)
    .map(([name]) => name);
}

function isTooLarge(reports: readonly CellsReport[], maxSums: number): boolean {
  return (
    reports.some(hasGivenUp) ||
    reports.reduce((sum, { cellCount }) => sum + cellCount, 0) > MAX_CELLS ||
    reports.reduce((sum, { sumCount }) => sum + sumCount, 0) > maxSums
  );
}

function hasGivenUp({ cellCount, columns }: CellsReport): boolean {
  return cellCount > 0 && columns.length === 0;
}

/** Gives up detail: first in time, then the optional labels, and then the slots. */
function coarser(layout: CellLayout): CellLayout | undefined {
  const { stepMs, maxStepMs, optionalGroupBy, bySlot } = layout;
  if (4 * stepMs <= maxStepMs) return { ...layout, stepMs: 4 * stepMs };
  if (optionalGroupBy.length > 0) return { ...layout, optionalGroupBy: [] };
  return bySlot ? { ...layout, bySlot: false } : undefined;
}
