/**
 * Decides which data a query reads: all of it if that fits the budget of predicted CPU time, and
 * otherwise the finest downsampled data that does. Only stored data goes into the decision, never a
 * clock or the load, so the same query over the same data gets the same result.
 */
import { rowsCostMs, samplesCostMs, type TimeSpan, kindOfLevel } from "@hearth/block";
import { SectionKind } from "@hearth/proto/hearth/block/v1";
import type { Stepwise } from "@hearth/runtime";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import {
  chooseSamplingInterval,
  type LeafDryRun,
  sum,
  dryRunRange,
  MAX_BUDGET_FACTOR,
  EXTENDED_BUDGET_MS,
} from "./choose-sampling-interval.ts";
import { layOutDownsampled, layOutExact, type Layout, rollupWindowOf } from "./lay-out.ts";
import type { PlanBounds } from "./plan-query.ts";
import { type PlannedBlock, withEndpoints } from "./planned-blocks.ts";
import type { QueryScope, AllowedDownsampling } from "./query-scope.ts";
import { SERVICE_NAME_LABEL } from "../request/selectors.ts";

export interface ReadPlan extends Layout {
  /** It may be narrower than the scope that was asked for, but selects the same profiles. */
  readonly scope: QueryScope;
  /** See `Downsampling` in `query.proto`. */
  readonly downsampling?: {
    readonly maxSamplingInterval: number;
    readonly minutes: boolean;
    readonly hours: boolean;
  };
  /** Explains to the user why this data was chosen. */
  readonly reason: string;
  /**
   * Plans an estimate (a result from subsamples, which are stored subsets of the samples) again,
   * once a read has measured the total that passes the query's filters.
   */
  readonly refine?: (matchedTotal: number) => Promise<ReadPlan>;
}

export interface PlannerDeps {
  readonly bounds: PlanBounds;
  readonly budgetMs: number;
  /** Within a window, rollups (downsampled copies) take the place of their source blocks. */
  readonly findBlocks: (scope: QueryScope, window?: TimeSpan) => Promise<readonly PlannedBlock[]>;
  readonly dryRun: (plan: ReadPlan) => Promise<LeafDryRun[]>;
  readonly inTimeSlices: <Result>(steps: Stepwise<Result>) => Promise<Result>;
}

/**
 * A dry run (a cost prediction) only decodes rows (each profile's time and total, without samples),
 * at this share of the cost of summing them.
 */
const DRY_RUN_SHARE = 1 / 2;

export async function planWithinBudget(scope: QueryScope, deps: PlannerDeps): Promise<ReadPlan> {
  const findBlocks: PlannerDeps["findBlocks"] = scope.onlyEndpoints
    ? async (own, window) =>
        deps.inTimeSlices(withEndpoints(await deps.findBlocks(own, window), own.sections))
    : deps.findBlocks;
  return planFrom(await findBlocks(scope, rollupWindowOf(scope)), scope, { ...deps, findBlocks });
}

async function planFrom(
  blocks: readonly PlannedBlock[],
  scope: QueryScope,
  deps: PlannerDeps,
): Promise<ReadPlan> {
  const { bounds, budgetMs, inTimeSlices } = deps;
  const { allowedDownsampling } = scope;
  const hasRollups = blocks.some(({ meta }) => kindOfLevel(meta.level).type === "rollup");
  const exact = async (reason: string, own = scope): Promise<ReadPlan> => {
    const all = hasRollups ? await deps.findBlocks(own) : blocks;
    return {
      ...(await inTimeSlices(layOutExact(all, own, bounds))),
      scope: own,
      reason: `Exact, because ${reason}.`,
    };
  };
  if (!allowedDownsampling) return exact("the caller or the kind of query demands it");

  const { reads, minutes = false, hours } = allowedDownsampling;
  const allMs = await inTimeSlices(costOf(blocks, scope, reads));
  const limitMs = (allowedDownsampling.exactShare ?? 1) * budgetMs;
  const comparedToBudget = (costMs: number): string =>
    `all ${reads} take about ${Math.ceil(costMs)} ms to read, and the budget is ${Math.ceil(limitMs)} ms`;
  if (allMs <= limitMs) return exact(comparedToBudget(allMs));
  if (!hasRollups && !blocks.some((block) => isDownsampled(block, allowedDownsampling)))
    return exact("these blocks have no suitable downsampled data");

  const layout = { ...(await inTimeSlices(layOutDownsampled(blocks, scope, bounds))), scope };
  const planOf = (maxSamplingInterval: number, reason = ""): ReadPlan => ({
    ...layout,
    downsampling: { maxSamplingInterval, minutes, hours },
    reason,
  });
  if (reads === "totals")
    return planOf(0, `Exact totals from summed rows, because ${comparedToBudget(allMs)}.`);

  // Metadata knows no labels but the service and the type, so the backends must look at the rows.
  const dryRuns = await deps.dryRun(planOf(Infinity));
  if (dryRuns.every(({ services }) => services.length === 0)) return planOf(1, "No profile matches.");
  const exactMs = sum(dryRuns.map(({ exactCostMs }) => exactCostMs));
  const narrow = narrowed(scope, dryRuns);
  if (exactMs <= limitMs) return exact(comparedToBudget(exactMs), narrow);

  let withoutRollups: ReadPlan | undefined;
  const choose = async (matchedTotal?: number): Promise<ReadPlan> => {
    if (matchedTotal !== undefined && exactMs <= MAX_BUDGET_FACTOR * limitMs)
      return exact("the filter leaves too few samples for an estimate", narrow);
    const { maxSamplingInterval, costMs, isAccurate, isUsable } = chooseSamplingInterval(
      dryRuns,
      allowedDownsampling,
      budgetMs,
      matchedTotal,
    );
    if (!hasRollups && costMs >= exactMs) return exact("no subsample that is fine enough would save much");

    const dryRunLimitMs = isUsable ? budgetMs : Math.max(budgetMs, EXTENDED_BUDGET_MS);
    if (
      hasRollups &&
      !isAccurate &&
      DRY_RUN_SHARE * (await inTimeSlices(costOf(blocks, narrow, "totals"))) <= dryRunLimitMs
    ) {
      withoutRollups ??= await planFrom(await deps.findBlocks(narrow), narrow, deps);
      const finer =
        matchedTotal !== undefined && withoutRollups.refine
          ? await withoutRollups.refine(matchedTotal)
          : withoutRollups;
      if (
        finer.downsampling
          ? finer.downsampling.maxSamplingInterval < maxSamplingInterval
          : exactMs <= MAX_BUDGET_FACTOR * budgetMs
      )
        return finer;
    }
    const kind = matchedTotal === undefined ? "An estimate" : "A finer estimate of what the filter leaves,";
    return planOf(
      maxSamplingInterval,
      `${kind} from subsamples that take about ${Math.ceil(costMs)} ms, because ${comparedToBudget(exactMs)}.`,
    );
  };
  const plan = await choose();
  return plan.downsampling ? { ...plan, refine: choose } : plan;
}

/**
 * Predicts the cost of an exact result. A rollup's metadata has the counts of its source blocks.
 */
function* costOf(
  blocks: readonly PlannedBlock[],
  { range, matchers }: QueryScope,
  reads: AllowedDownsampling["reads"],
): Stepwise<number> {
  const service = matchers.find(
    ({ name, type }) => name === SERVICE_NAME_LABEL && type === MatchType.EQUAL,
  )?.value;
  let costMs = 0;
  for (const { meta } of blocks) {
    for (const dataset of meta.datasets) {
      if (service !== undefined && meta.stringTable[dataset.name] !== service) continue;
      const [minMs, maxMs] = [Number(dataset.minTimeMs), Number(dataset.maxTimeMs)];
      const withinMs = Math.min(maxMs, range.endMs) + 1 - Math.max(minMs, range.startMs);
      if (withinMs <= 0) continue;
      const wholeMs =
        reads === "totals"
          ? rowsCostMs(dataset)
          : samplesCostMs({ ...dataset, sampleCount: Number(dataset.sampleCount) });
      costMs +=
        kindOfLevel(meta.level).type === "rollup" ? (wholeMs * withinMs) / (maxMs + 1 - minMs) : wholeMs;
    }
    yield;
  }
  return costMs;
}

function isDownsampled({ meta }: PlannedBlock, { reads, minutes }: AllowedDownsampling): boolean {
  const wanted = reads === "samples" ? SectionKind.SUBSAMPLES : minutes && SectionKind.MINUTES;
  return meta.datasets.some(({ optionalSections }) => optionalSections.some(({ kind }) => kind === wanted));
}

/**
 * Narrows a scope to the time and the service in which the dry run found profiles. A pod may live
 * for only hours in one service, so most blocks of a month need not be opened for it.
 */
function narrowed(scope: QueryScope, dryRuns: readonly LeafDryRun[]): QueryScope {
  // Keep the unreadable data in scope, or the result would lack its warning and seem complete.
  if (dryRuns.some(({ hasOmissions }) => hasOmissions)) return scope;
  const { startMs, endMs } = dryRunRange(dryRuns);
  const [value, other] = new Set(dryRuns.flatMap(({ services }) => services));
  const ofService =
    value && other === undefined ? [{ name: SERVICE_NAME_LABEL, type: MatchType.EQUAL, value }] : [];
  return {
    ...scope,
    // The time of a summed row can lie outside the query's range, so we clamp it.
    range: {
      startMs: Math.min(Math.max(startMs, scope.range.startMs), scope.range.endMs),
      endMs: Math.max(Math.min(endMs, scope.range.endMs), scope.range.startMs),
    },
    matchers: [...scope.matchers, ...ofService],
  };
}
