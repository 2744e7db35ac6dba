import { InvalidArgumentError } from "@hearth/errors";
import type { CellsReport } from "@hearth/proto/hearth/query/v1";

import { SAMPLE_SECTIONS } from "../../execute/planned-blocks.ts";
import type { EncodedCells } from "./decode-cells.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import type { SampleSelector } from "../../request/sample-filter.ts";
import { type Matcher, NOT_STRIPPED } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

export interface CellSelection {
  /** Undefined if there is nothing to read. */
  readonly range: QueryRange | undefined;
  readonly matchers: readonly Matcher[];
  readonly selector?: SampleSelector | undefined;
}

/** How profiles are divided into cells. By default, there is only one cell. */
export interface CellLayout {
  readonly groupBy?: readonly string[];
  /** More labels to group by. Those that would make too many cells are left out. */
  readonly optionalGroupBy?: readonly string[];
  /** Keeps instances apart, unless that would make too many cells. */
  readonly bySlot?: boolean;
  /** Buckets start at multiples of the step. Without a step, there is one that starts at 0. */
  readonly stepMs?: number;
  /** Allows steps up to this length if there would be too many cells otherwise. */
  readonly maxStepMs?: number;
  /** Leaves all profile counts at 0, which saves the backends some reading. */
  readonly sumsOnly?: boolean;
}

/** A label with more values than this probably contains IDs. */
const MAX_OPTIONAL_VALUES = 100;
/**
 * If the reports of a selection together exceed one of these limits, its layout is made coarser. In
 * the coarsest layout, they apply to each report. A sum takes 12 bytes.
 */
const MAX_CELLS = 100_000;
const MAX_SUMS = 8_000_000;

/** Fetches the cells of a selection, for `decodeCells` in the analysis thread. */
export async function fetchCells(
  frontend: QueryFrontend,
  selection: CellSelection,
  layout: CellLayout,
  call: MergeCall,
): Promise<EncodedCells> {
  return (await fetchCellsOfSides(frontend, [selection], layout, call))[0]!;
}

/**
 * Fetches the cells of several selections, all in the same layout. If one of them exceeds a limit,
 * all are fetched again in a coarser layout. Merging the cells here instead would count a profile
 * several times.
 *
 * @throws {InvalidArgumentError} if even the coarsest layout exceeds a limit.
 */
export async function fetchCellsOfSides(
  frontend: QueryFrontend,
  selections: readonly CellSelection[],
  layout: CellLayout,
  call: MergeCall,
): Promise<EncodedCells[]> {
  const sides = await Promise.all(
    selections.map((selection) => fetchReports(frontend, selection, layout, call)),
  );
  const crowded = new Set(sides.flatMap(crowdedLabels));
  const next =
    crowded.size > 0
      ? { ...layout, optionalGroupBy: (layout.optionalGroupBy ?? []).filter((name) => !crowded.has(name)) }
      : sides.some(isTooLarge) && coarser(layout);
  if (next) return fetchCellsOfSides(frontend, selections, next, call);
  if (sides.flat().some(hasGivenUp)) {
    throw new InvalidArgumentError(
      `one read has too many stacks or groups to analyze: stack_limit=${MAX_SUMS} group_limit=${MAX_CELLS}; ` +
        "shorten the time range, narrow the label selector, or lower -query-frontend.read-size",
    );
  }
  return sides.map((reports) => reports.map(({ columns }) => columns).filter(({ length }) => length > 0));
}

async function fetchReports(
  frontend: QueryFrontend,
  { range, matchers, selector }: CellSelection,
  layout: CellLayout,
  call: MergeCall,
): Promise<CellsReport[]> {
  if (!range) return [];
  const { groupBy = [], optionalGroupBy = [], bySlot = false, stepMs = 0, sumsOnly = false } = layout;
  // If a coarser layout is possible, the backends give up before their reports pile up here.
  const shareOf = (leafCount: number): number => (coarser(layout) ? Math.min(1, 3 / leafCount) : 1);
  const query = {
    selector: selector ?? {},
    groupBy: [...groupBy],
    optionalGroupBy: [...optionalGroupBy],
    maxOptionalValues: MAX_OPTIONAL_VALUES,
    bySlot,
    stepMs: BigInt(stepMs),
    sumsOnly,
    maxCells: MAX_CELLS,
  };
  const reports = await frontend.executor.run(
    { tenants: call.tenants, range, matchers: [...matchers, NOT_STRIPPED], sections: SAMPLE_SECTIONS },
    (leafCount) => ({
      case: "cells",
      value: { ...query, maxSums: Math.ceil(MAX_SUMS * shareOf(leafCount)) },
    }),
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "cells" ? [report.value] : []));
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

function isTooLarge(reports: readonly CellsReport[]): boolean {
  return (
    reports.some(hasGivenUp) ||
    reports.reduce((sum, { cellCount }) => sum + cellCount, 0) > MAX_CELLS ||
    reports.reduce((sum, { sumCount }) => sum + sumCount, 0) > MAX_SUMS
  );
}

function hasGivenUp({ cellCount, columns }: CellsReport): boolean {
  return cellCount > 0 && columns.length === 0;
}

/** Gives up detail: first in time, then the optional labels, and then the slots. */
function coarser(layout: CellLayout): CellLayout | undefined {
  const { stepMs = 0, maxStepMs = 0, optionalGroupBy = [], bySlot } = layout;
  if (stepMs > 0 && 4 * stepMs <= maxStepMs) return { ...layout, stepMs: 4 * stepMs };
  if (optionalGroupBy.length > 0) return { ...layout, optionalGroupBy: [] };
  return bySlot ? { ...layout, bySlot: false } : undefined;
}

/** Returns an upper bound on the samples of a selection. It asks only the metastore. */
export async function countSamples(
  frontend: QueryFrontend,
  { range, matchers }: CellSelection,
  call: MergeCall,
): Promise<number> {
  if (!range) return 0;
  const scope = { tenants: call.tenants, range, matchers, sections: SAMPLE_SECTIONS };
  const { leaves } = await frontend.executor.plan(scope, call);
  let count = 0;
  for (const { meta } of new Set(leaves.flatMap(({ blocks }) => blocks)))
    for (const { sampleCount } of meta.datasets) count += Number(sampleCount);
  return count;
}
